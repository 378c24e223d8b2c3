"""The command that runs an app, python -m stint jobs:app, and the options that Django shares."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import argparse
import functools
import importlib
import os
import sys
from typing import TYPE_CHECKING, Any, Callable, Mapping, NoReturn, Optional, Sequence

from .._errors import Error
from .._wire.address import split_brokers
from .._worker import reload
from .._worker.link import Link
from .._worker.settings import Settings, Source, read_settings

if TYPE_CHECKING:
    from .._worker.life import Life
    from .app import App

PROGRAM = "python -m stint"
EXIT_USAGE, EXIT_INTERRUPTED = 64, 130


def add_broker_options(parser: argparse.ArgumentParser) -> None:
    """Adds the options that name the broker."""
    add = parser.add_argument
    add("--broker", metavar="ENDPOINT",
        help="ipc://PATH or tcp://HOST:PORT, or a comma-separated list")
    add("--key-file", metavar="FILE", help="access key for a broker on another machine")


def add_options(parser: argparse.ArgumentParser) -> None:
    """Adds the options of serve(), and --reload."""
    add = parser.add_argument
    add("--slots", type=int, default=1, metavar="N", help="tasks that run at once (default: 1)")
    add("--processes", action="store_true",
        help="run each slot in a process of its own, which a time limit can kill")
    add("--name", help="name of the worker (default: HOST/PID)")
    add("--offers", default="", metavar="WORDS",
        help="resources and labels that tasks can need, such as 'gpu=2 zone=eu'")
    add("--idle", metavar="TIME", help="exit when not needed for this time, such as 60s")
    add("--renew-tasks", type=int, default=0, metavar="N",
        help="replace a process after this many tasks; without --processes, exit")
    add("--renew-memory", default=0, metavar="SIZE",
        help="the same at a resident size, such as 512M")
    add("--wait-grace", metavar="TIME",
        help="time without a step after which a task with an open wait leaves (default: 10s)")
    add_broker_options(parser)
    add("--reload", action="store_true",
        help="restart when a Python file below the working directory changes; for development")


def read_options(options: Mapping[str, Any]) -> Optional[Settings]:
    """Returns the settings of a worker. With --reload, supervises it instead and returns None."""
    supervises = options["reload"] and not reload.follow_supervisor()
    environment = dict(os.environ)
    settings = read_settings(**{name: options[name] for name in (
        "slots", "processes", "name", "offers", "idle", "renew_tasks", "renew_memory",
        "wait_grace")})
    settings.endpoint, settings.key_file = options["broker"], options["key_file"]
    if settings.endpoint:
        split_brokers(settings.endpoint)
    if not supervises:
        return settings
    os.environ.update(environment)  # the variables of a pool are for the worker
    reload.supervise()
    return None


def run(settings: Settings, load: Callable[[], Life], is_fresh: bool) -> None:
    """Serves what load() returns. A fresh process for handlers calls that by itself."""
    with Link() as link:
        from .._worker.worker import work
        if not (is_fresh and settings.processes):
            life = load()
            assert life.source
            try:
                settings.adopt(life.source)
            except (OSError, ValueError) as error:  # the endpoint or the key file
                raise Error(str(error)) from None
            work(settings, life, link)
            return
        from .._worker.devices import share_threads
        from .._worker.processes import Launch
        _start_logging()
        work(settings, Launch(load, "spawn", True, share_threads(settings.slots)), link)


def _start_logging() -> None:
    """Does nothing if the app has set up logging."""
    from .._log import start_logging  # after the start of the relay
    start_logging()


def _import(name: str) -> Any:
    try:
        return importlib.import_module(name)
    except ModuleNotFoundError as error:
        if not f"{name}.".startswith(f"{error.name}."):  # the module lacks one of its own imports
            raise
        raise Error(f"there is no module {name} in {os.getcwd()} or on Python's path") from None


def _find_app(module_name: str, name: str, serves: bool = True) -> App:
    from .._worker.settings import loading
    from .app import App
    with loading():
        module = _import(module_name)
    app = getattr(module, name, None)
    if not isinstance(app, App):
        others = [f"{module_name}:{other}" for other, value in vars(module).items()
                  if isinstance(value, App)]
        raise Error(f"{module_name}:{name} is not a stint.App"
                    + (f": try {' or '.join(others)}" if others else ", and the module has none"))
    if not app.handler.works and (serves or not app._schedules):
        raise Error(f"{module_name}:{name} has no function: let {module_name} import the modules"
                    " with its functions")
    return app


def _load(module_name: str, name: str) -> Life:
    from .._worker.bulk_run import find_bulks
    from .._worker.life import Life
    app = _find_app(module_name, name)
    _start_logging()
    return Life(app.handler, app.handler.stages,
                Source([app.group], app._endpoint, app._key_file, find_bulks(app.handler)))


def _print_line(line: str) -> None:
    """Discards the output once its reader has left, as head does, so that the work goes on."""
    try:
        print(line, flush=True)
    except BrokenPipeError:
        with open(os.devnull, "wb") as null:
            os.dup2(null.fileno(), sys.stdout.fileno())


def _deploy(options: Mapping[str, Any]) -> None:
    """Does --check, and then --apply."""
    from .._client.client import Client
    from .check import Check
    from .schedules import apply
    module, name = options["app"]
    app = _find_app(module, name, serves=False)
    if options["reload"] and options["broker"] and (
            app._key_file or app._endpoint not in (None, "", options["broker"])):
        raise Error("the app has an endpoint or a key file of its own, so its functions would not"
                    f" push to {options['broker']}: leave both out, and set STINT_BROKER and"
                    " STINT_KEY_FILE where it is deployed")
    try:
        client = Client(options["broker"] or app._endpoint, options["key_file"] or app._key_file,
                        timeout=app._timeout)
    except (OSError, ValueError) as error:
        raise Error(str(error)) from None
    with client:
        if options["check"]:
            check = Check(app, client)
            for line in check.report():
                _print_line(line)
            if not check.has_passed:
                raise Error("this code cannot serve all that is queued: keep the old functions and"
                            " versions, or cancel those tasks and remove those schedules")
        for line in apply(app, client, not options["reload"]) if options["apply"] else ():
            _print_line(line)


def _split_target(text: str) -> tuple[str, str]:
    module, _, name = text.partition(":")
    if module.endswith(".py") and os.path.isfile(module):
        module = os.path.relpath(module)[:-len(".py")].replace(os.sep, ".")
    if not all(module.split(".")) or os.sep in module:
        raise argparse.ArgumentTypeError(
            f"{text!r} is not a module below the working directory: write it as jobs:app or"
            " shop.jobs:app")
    return module, name or "app"


class Parser(argparse.ArgumentParser):
    """Reports a wrong command line as the other programs of stint do."""

    def error(self, message: str) -> NoReturn:
        self.exit(EXIT_USAGE, f"stint: {message}\n       see {self.prog} --help\n")


def main(arguments: Optional[Sequence[str]] = None) -> None:
    """Runs the command."""
    parser = Parser(prog=PROGRAM, allow_abbrev=False, description="Runs the functions of an app"
                    " for the tasks of its group. SIGTERM and Ctrl-C let running tasks finish.")
    parser.add_argument("app", type=_split_target, metavar="MODULE[:NAME]",
                        help="the module, and the name of its stint.App (default: app)")
    add_options(parser)
    parser.add_argument("--check", action="store_true", help="start no worker, but report the"
                        " unfinished tasks and the schedules that this code cannot serve")
    parser.add_argument("--apply", action="store_true", help="start no worker, but set the"
                        " schedules that the code declares; with --reload, do so at each start")
    options = vars(parser.parse_args(arguments))
    if options["check"] and options["reload"]:
        parser.error("--check starts no worker: leave out --reload")
    serves = options["reload"] or not (options["check"] or options["apply"])
    try:
        settings = read_options(options) if serves else None
    except ValueError as error:
        parser.error(str(error))
    try:
        if not serves or settings and options["apply"]:
            _deploy(options)
        if settings:
            run(settings, functools.partial(_load, *options["app"]), is_fresh=True)
    except Error as error:
        sys.exit(f"stint: {str(error).rstrip()}")
    except KeyboardInterrupt:  # during the import or the set-up
        sys.exit(EXIT_INTERRUPTED)
