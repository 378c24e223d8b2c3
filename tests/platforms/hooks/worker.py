"""The Python worker of test_libraries.py; $RECIPE, $GROUP and $WAY say what it does."""
#  SPDX-License-Identifier: MPL-2.0
import concurrent.futures
import importlib
import json
import os

from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider, export

import stint
from stint import current

RECIPE, GROUP, WAY = (os.environ[name] for name in ("RECIPE", "GROUP", "WAY"))


class Exporter(export.SpanExporter):

    def export(self, spans):
        for span in spans:
            with open("spans", "a") as file:
                file.write(json.dumps({
                    "name": span.name, "trace": f"{span.context.trace_id:032x}",
                    "id": f"{span.context.span_id:016x}",
                    "parent": span.parent and f"{span.parent.span_id:016x}",
                    "kind": span.kind.name, "failed": not span.status.is_ok,
                    "attributes": dict(span.attributes),
                    "state": span.context.trace_state.to_header()}) + "\n")
        return export.SpanExportResult.SUCCESS


recipe = importlib.import_module(RECIPE)  # before the provider, as a library would
if RECIPE == "tracing":
    trace.set_tracer_provider(TracerProvider())
    trace.get_tracer_provider().add_span_processor(
        export.BatchSpanProcessor(Exporter(), schedule_delay_millis=86400000) if WAY == "renewed"
        else export.SimpleSpanProcessor(Exporter()))
in_span = trace.get_tracer("shop").start_as_current_span
app = stint.App(GROUP)
child = app.function(lambda: None, name="child")
app.function(lambda: recipe.tenant.get(), name="tenant")


def fail_once(payload):
    if payload.attempt == 1:
        raise KeyError("no mail server")


def query():
    with in_span("query"):
        pass


def order_plainly():
    current().step("charge", query)
    with concurrent.futures.ThreadPoolExecutor() as threads:
        threads.submit(current().step, "mail", fail_once, current()).result()


async def order_async():
    await current().step("charge", query)
    await current().step("mail", fail_once, current())


order = app.function(order_async if WAY == "async" else order_plainly, name="order")


@app.function
def parent():
    current().step("outer", current().children, "all", GROUP, [child.prepare()])


@app.function
def forward(group, name):
    return stint.App(group).named(name).push().task


@app.function
def flaky():
    fail_once(current())
    if not current().checkpoint("asked"):
        current().checkpoint("asked", True)
        raise stint.Later("busy", seconds=0.001)


@app.function
def sql(*statements):
    cursors = [recipe.connection.get().execute(text) for text in statements]
    return cursors[-1].fetchall() if cursors[-1].description else []


if WAY == "in_place":
    with stint.in_place(), in_span("request"):
        order.options(attempts=2).push()
elif WAY == "request":
    with in_span("request"):
        app.named(os.environ["CALL"]).options(attempts=2, backoff="1ms").push()
else:
    with in_span("worker"):  # no attempt may belong to it
        app.serve(processes=WAY in ("processes", "renewed"),
                  renew_tasks=int(WAY == "renewed"))
