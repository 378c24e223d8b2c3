"""The programs of this folder as handlers in Python, as in: stint.serve("orders", order)"""
#  SPDX-License-Identifier: MPL-2.0
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import services  # type: ignore[import]  # your own functions
import stint


def order(payload: stint.Payload) -> Any:
    """Charges a card, and does not charge it again if the mail fails."""
    receipt = payload.step("charge", services.charge, payload.decode())
    return payload.step("mail", services.mail, payload.decode(), receipt)


def crawl(payload: stint.Payload) -> None:
    """Fetches the URLs in a file, and goes on at the line that it has reached."""
    urls = Path(payload.decode()).read_text().split()
    for count in range(payload.checkpoint("line") or 0, len(urls)):
        services.fetch(urls[count])
        payload.checkpoint("line", count + 1)


def pages(payload: stint.Payload) -> str:
    """Runs a task of the group "page" for each URL in a file, and joins their results."""
    return "".join(payload.children("pages", "page", Path(payload.decode()).read_text().split()))


def approval(payload: stint.Payload) -> Any:
    """Asks the boss, reminds after a day, and gives up after a week."""
    payload.step("ask", services.ask, "boss", payload.task)
    answer = payload.receive("day", "approval", within="1d", default="late")
    if answer == "late":
        payload.step("remind", services.ask, "boss", payload.task)
        answer = payload.receive("week", "approval", within="6d", default="no")
    return answer


def poll(payload: stint.Payload) -> Any:
    """Submits a file to another system, and looks after each back-off whether it is ready."""
    ticket = payload.step("submit", services.submit, payload.decode())
    if not services.finished(ticket):
        raise stint.Later("not yet")
    return ticket


def trip(payload: stint.Payload) -> Any:
    """Books a room and a car, and frees the room if there is no car."""
    room = payload.step("room", services.book, "room", payload.decode())
    car = payload.step("car", services.book, "car", payload.decode())
    if car == "none":
        return payload.step("free", services.free, "room", payload.decode())
    return f"{room} {car}"


def agent(payload: stint.Payload) -> str:
    """Lets a model use tools until it has an answer, and pays for each thought once."""
    talk = [payload.decode()]
    for n in range(1, 51):
        talk.append(payload.step(f"think-{n}", services.think, talk))
        if talk[-1].startswith("answer"):
            break
        talk.append(payload.step(f"tool-{n}", services.tool, talk[-1]))
    return " ".join(talk)


def nightly(payload: stint.Payload) -> Any:
    """Loads two tables at the same time, and then makes a report."""
    with ThreadPoolExecutor() as pool:
        loads = [pool.submit(payload.step, table, services.load, table)
                 for table in ("users", "orders")]
    for load in loads:
        load.result()  # raises the exception of its step
    return payload.step("report", services.report, payload.decode())


def monday(payload: stint.Payload) -> Any:
    """Makes a report next Monday at nine, and holds no worker until then."""
    payload.sleep("monday", at="0 9 * * mon", zone="Europe/Berlin")
    return payload.step("report", services.report, payload.decode())


def transfer(payload: stint.Payload) -> Any:
    """Never sends money twice; if nobody knows whether it was sent, a person decides."""
    return payload.step("transfer", services.transfer, payload.decode(), at_most_once=True)
