"""Typed apps: values are checked and converted by their annotations."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import dataclasses
import datetime
import enum
import functools
import json
import pathlib
import subprocess
import sys
import unittest
import uuid
from decimal import Decimal
from typing import TYPE_CHECKING, Any, Optional, Union

import hypothesis
import pydantic
import scene
import stint
from hypothesis import strategies as made
from scene import TIMEOUT

if TYPE_CHECKING:
    from fractions import Fraction

HERE = pathlib.Path(__file__).resolve().parent
ID, DAY = uuid.UUID(int=7), datetime.date(2030, 1, 2)
app = stint.App("typed", typed=True)


class Size(enum.Enum):
    SMALL, LARGE = "s", "l"


class Address(pydantic.BaseModel):
    zip: int
    since: Optional[datetime.date] = None


class Renamed(pydantic.BaseModel):
    user_id: int = pydantic.Field(0, alias="userId")
    ratio: Optional[float] = None


class Login(pydantic.BaseModel):
    password: pydantic.SecretStr


@dataclasses.dataclass
class Line:
    size: Size
    price: Decimal


@dataclasses.dataclass
class Order:
    id: uuid.UUID
    lines: list[Line]
    to: Optional[Address] = None


ORDER = Order(ID, [Line(Size.SMALL, Decimal("1.50"))], Address(zip=1, since=DAY))


def logged(function):
    @functools.wraps(function)
    def wrapper(*arguments, **keywords):
        return function(*arguments, **keywords)
    return wrapper


@app.function
@logged
def show(order: Order, *days: datetime.date, data: bytes = b"", **files: pathlib.Path) -> str:
    return repr([order, days, data, files])


@app.function
async def price(line: Line) -> Decimal:
    return line.price


@app.function
def total(prices: list[Decimal]) -> Decimal:
    return sum(prices, Decimal())


@app.function
def wrong(value) -> Line:
    return Line(Size.SMALL, value)


@app.function
def reverse(data: bytes, name: str = "") -> bytes:
    return data[::-1]


@app.function
def parent() -> str:
    lines = [Line(Size.SMALL, Decimal(text)) for text in ("1.0", "2.00")]
    return repr(stint.current().children("prices", "typed", [price.prepare(one) for one in lines]))


def today() -> datetime.date:
    return DAY


@app.function(attempts=1)
def dated(fails: bool) -> int:
    year = stint.current().step("day", today).year
    assert not fails
    return year


@app.function(attempts=1)
def hidden() -> None:
    def half() -> Fraction:
        raise AssertionError("it has run")

    stint.current().step("half", half)


@app.bulk(wait="1ms")
def doubled(lines: list[Line]) -> list[Union[Decimal, Exception]]:
    return [2 * line.price or stint.Refused("free") for line in lines]


class Anywhere:
    """What holds with a broker and in place."""

    def reason(self, handle):
        with self.assertRaises(stint.Failed) as caught:
            handle.wait(timeout=TIMEOUT)
        return caught.exception.results[0].decode()

    def test_each_kind_of_parameter_is_converted(self):
        self.assertEqual(show.push(ORDER, DAY, data=b"\xff", log=pathlib.Path("/a")).wait(),
                         repr([ORDER, (DAY,), b"\xff", {"log": pathlib.Path("/a")}]))
        self.assertEqual(reverse.push(b"\x00\xff").wait(), b"\xff\x00")

    def test_results_have_their_type_in_flows_children_and_later_handles(self):
        line = ORDER.lines[0]
        handle = total.push([price.prepare(line), price.push(line), Decimal("0.25")])
        for one in handle, total.handle(handle.task), *total.push_many([([Decimal("3.25")],)]):
            self.assertEqual(repr(one.wait()), "Decimal('3.25')")
        self.assertEqual(app.handle(handle.task).wait(), "3.25")
        self.assertEqual(parent.push().wait(), "[Decimal('1.0'), Decimal('2.00')]")

    def test_the_worker_names_a_field_that_does_not_fit(self):
        named = stint.Function(app, "price", None, {})  # as in a program that lacks the function
        self.assertEqual(named.push(ORDER.lines[0]).wait(), "1.50")
        self.assertEqual(self.reason(named.push({"size": "xl", "price": 1})),
                         "wrong argument for price: line.size: invalid enum value 'xl'")
        self.assertEqual(self.reason(total.push([show.prepare(ORDER)])),
                         "wrong argument for total: prices[0]: invalid decimal string")
        self.assertRegex(self.reason(wrong.push([])), "^wrong has run, but its result cannot be"
                         " recorded: result.price: expected decimal, got array")

    def test_each_row_of_a_bulk_function_is_converted(self):
        good, free = doubled.push_many([(ORDER.lines[0],), (Line(Size.LARGE, Decimal()),)])
        for handle in good, doubled.push(size=Size.SMALL, price=Decimal("1.50")):
            self.assertEqual(repr(handle.wait()), "Decimal('3.00')")
        self.assertEqual(self.reason(free), "free")
        self.assertEqual(self.reason(stint.Function(app, "doubled", None, {}).push(size="s")),
                         "wrong argument for doubled: row: object missing required field price")
        with self.assertRaisesRegex(TypeError, "doubled: row.size: expected str, got int"):
            doubled.push(Line(1, Decimal()))

    def test_a_step_whose_annotation_is_unknown_does_not_run(self):
        self.assertRegex(self.reason(hidden.push()), "the annotation of the result of the step half"
                         " cannot be resolved: name 'Fraction' is not defined")


class InPlace(Anywhere, unittest.TestCase):

    def run(self, result=None):
        with stint.in_place():
            return super().run(result)


class WithBroker(Anywhere, scene.Scene):

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.addClassCleanup(app.close)
        cls.addClassCleanup(cls.end, cls.start(
            sys.executable, "-c", f"import sys; sys.path.append({str(HERE)!r})\n"
            "import test_typed; test_typed.app.serve(2, processes=True)"))

    def test_the_shell_reads_and_writes_the_same_json(self):
        order = {"id": str(ID), "lines": [{"size": "s", "price": "1.50"}],
                 "to": {"zip": 1, "since": "2030-01-02"}}
        call = {"function": "show", "args": [order, "2030-01-02"], "kwargs": {"data": "/w=="}}
        self.assertEqual(json.loads(show.prepare(ORDER, DAY, data=b"\xff").payload), call)
        said = subprocess.check_output([*scene.STINT, "push", "typed", json.dumps(call), "--wait"])
        self.assertEqual(json.loads(said), repr([ORDER, (DAY,), b"\xff", {}]))

    def test_a_recorded_step_is_checked_too(self):
        handle = dated.push(True)
        self.reason(handle)
        self.assertEqual(self.client.steps(handle.task)[0]["value"], "2030-01-02")
        self.client.give(handle.task, "day", 7)
        self.assertRegex(self.reason(handle), "^step day: its recorded result does not fit: result:"
                                              " expected date, got int; .* --step day=VALUE")


class Pushes(unittest.TestCase):

    def test_an_argument_that_does_not_fit_names_its_field(self):
        def order(**fields):
            return lambda: show.prepare(dataclasses.replace(ORDER, **fields))

        for call, text in [
                (order(id=7), "show: order.id: expected uuid, got int$"),
                (order(lines=[Line(Size.SMALL, "1")]), r"order.lines\[0\].price: expected decimal"),
                (order(to={"zip": "secret"}), "order.to.zip: (?!.*secret).*valid integer"),
                (order(to=Login(password="x")), "order: .* Login.password would change"),
                (order(lines=[self]), "order: a Pushes cannot be converted to JSON"),
                (lambda: show.prepare({"id": ID}), "order: .*missing required field lines"),
                (lambda: show.prepare(ORDER, DAY, "soon"), r"days\[1\]: expected date, got str"),
                (lambda: show.prepare(ORDER, log=7), "log: expected a path, got int"),
                (lambda: reverse.prepare("abcd"), "data: expected bytes, got str"),
                (lambda: reverse.prepare(b"", b"abc"), "name: expected str, got bytes"),
                (lambda: reverse.prepare(b"", ID), "name: expected str, got uuid"),
                (lambda: wrong.prepare(ID), r"convert the UUID .* annotate it .*typed=True")]:
            with self.subTest(text), self.assertRaisesRegex(TypeError, text):
                call()

    def test_an_annotation_that_json_cannot_keep_apart_is_refused(self):
        def either(value: Union[str, uuid.UUID]) -> None:
            pass

        with self.assertRaisesRegex(TypeError, "parameter value of either is not supported"):
            stint.App("other", typed=True).function(either).prepare("x")

    def test_paths_can_be_keys(self):
        def same(sizes: list[dict[pathlib.Path, Decimal]]) -> list[dict[pathlib.Path, Decimal]]:
            return sizes

        sizes = [{pathlib.Path("/a"): Decimal(1)}]
        with stint.in_place():
            handle = stint.App("other", typed=True).function(same).push(sizes)
            self.assertEqual(handle.wait(), sizes)

    def test_a_model_arrives_equal_or_is_refused(self):
        def same(model: Renamed) -> Renamed:
            return model

        function = stint.App("other", typed=True).function(same)
        with stint.in_place():
            self.assertEqual(function.push(Renamed(userId=3)).wait().user_id, 3)
        self.assertIn(b'"userId":3', function.prepare(Renamed(userId=3)).payload)
        self.assertRaises(TypeError, function.prepare, Renamed(ratio=float("inf")))

    def test_a_decorator_that_supplies_an_argument_needs_keywords(self):
        def double(db: str, amount: Decimal) -> Decimal:
            return 2 * amount

        function = stint.App("other", typed=True).function(functools.wraps(double)(
            lambda *arguments, **keywords: double("db", *arguments, **keywords)))
        self.assertRaisesRegex(TypeError, "lacks the argument amount", function.prepare, "2")
        with stint.in_place():
            self.assertEqual(function.push(amount=Decimal(2)).wait(), 4)

    def test_other_apps_need_no_further_package(self):
        said = subprocess.run([sys.executable, "-c", """if True:
            import stint, sys
            sys.modules["msgspec"] = None
            def pair(a: int, b: tuple) -> int:
                return [a, b]
            with stint.in_place():
                print(stint.App("plain").function(pair).push("x", (1,)).wait())
            stint.App("typed", typed=True)"""], capture_output=True, text=True)
        self.assertEqual(said.stdout, "['x', [1]]\n")
        self.assertRegex(said.stderr, "typed=True needs .*: pip install msgspec\n$")


ZONES = made.integers(-1439, 1439).map(lambda n: datetime.timezone(datetime.timedelta(minutes=n)))

#  Pairs of an annotation and a strategy for its values
KEYS = made.sampled_from([
    (str, made.text()), (int, made.integers()), (uuid.UUID, made.uuids()),
    (Size, made.sampled_from(Size)), (datetime.date, made.dates()), (bytes, made.binary()),
    (Decimal, made.decimals(allow_nan=False)),
    (pathlib.Path, made.text("ab/.é ").map(pathlib.Path)),
    (datetime.datetime, made.datetimes(datetime.datetime(2, 1, 1), datetime.datetime(9998, 1, 1),
                                       timezones=made.none() | ZONES))])
LEAVES = KEYS | made.sampled_from([
    (bool, made.booleans()), (float, made.floats(allow_nan=False, allow_infinity=False)),
    (datetime.time, made.times()), (datetime.timedelta, made.timedeltas()),
    (Address, made.builds(Address, zip=made.integers(0, 99999), since=made.none() | made.dates()))])


def record(first, second):
    kind = dataclasses.make_dataclass("Record", [("a", first[0]), ("b", second[0])])
    return kind, made.builds(kind, first[1], second[1])


def around(inner):
    return made.one_of(
        inner.map(lambda one: (list[one[0]], made.lists(one[1], max_size=3))),
        inner.map(lambda one: (tuple[one[0], ...], made.lists(one[1], max_size=3).map(tuple))),
        inner.map(lambda one: (Optional[one[0]], made.none() | one[1])),
        KEYS.map(lambda one: (set[one[0]], made.sets(one[1], max_size=3))),
        KEYS.map(lambda one: (frozenset[one[0]], made.frozensets(one[1], max_size=3))),
        made.builds(lambda a, b: (tuple[a[0], b[0]], made.tuples(a[1], b[1])), inner, inner),
        made.builds(lambda a, b: (dict[a[0], b[0]], made.dictionaries(a[1], b[1], max_size=3)),
                    KEYS, inner),
        made.builds(record, inner, inner))


class Generated(unittest.TestCase):

    @hypothesis.settings(max_examples=300, derandomize=True, deadline=None, database=None,
                         suppress_health_check=list(hypothesis.HealthCheck))
    @hypothesis.given(made.recursive(LEAVES, around, max_leaves=6), made.data())
    def test_a_value_survives_push_step_replay_and_result(self, pair, data):
        def inner():
            seen.append("ran")
            return seen[0]

        def retried(value):
            seen.append(value)
            seen.append(stint.current().step("inner", inner))
            if len(seen) == 3:
                raise stint.Later()
            return seen[-1]

        kind: Any = pair[0]
        value, seen = data.draw(pair[1]), []
        inner.__annotations__ = {"return": kind}
        retried.__annotations__ = {"value": kind, "return": kind}
        with stint.in_place():
            result = stint.App("generated", typed=True).function(retried).push(value).wait()
        self.assertEqual([*seen, result], [value, "ran", value, value, value, value])
        self.assertIs(type(result), type(value))


if __name__ == "__main__":
    unittest.main()
