"""Marks the phases of unittest and pytest for `pseudo-cluster explore`, and stops both after the first failed test.

Each Python process of the command imports this module at its start. It changes a runner only when the process imports that runner.
A runner that lacks the expected function stays unchanged, and the summary reports a test without marks."""
import importlib.machinery
import importlib.util
import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any
else:
    Any = object  # importing typing would add up to 20 ms to the start of each process

__unittest = True  # unittest omits the frames of this module from its tracebacks


def mark(phase: str) -> None:
    try:
        with open(os.environ["PSEUDO_CLUSTER_MARKS"], "a") as file:
            file.write(phase + "\n")
    except (KeyError, OSError):
        pass  # the summary reports a test without marks


def hook_unittest(module: Any) -> None:
    if not hasattr(module.TestCase, "_callTestMethod"):
        return
    call_test = module.TestCase.run

    def run(case: Any, result: Any = None) -> Any:
        def call_method(method: Any) -> Any:
            mark("test")
            try:
                return type(case)._callTestMethod(case, method)
            finally:
                mark("teardown")

        mark("setup")
        case._callTestMethod = call_method
        if result is not None and os.environ.get("PSEUDO_CLUSTER_FAULT"):
            result.failfast = True
        try:
            return call_test(case, result)
        finally:
            mark("setup")

    module.TestCase.run = run


def hook_pytest(module: Any) -> None:
    if not hasattr(module, "call_and_report"):
        return
    call_phase = module.call_and_report

    def call_and_report(item: Any, when: str, *args: Any, **options: Any) -> Any:
        mark("test" if when == "call" else when)
        report = call_phase(item, when, *args, **options)
        if when == "teardown":
            mark("setup")
        if report.failed and os.environ.get("PSEUDO_CLUSTER_FAULT"):
            item.session.shouldfail = "stopping after the first failure"
        return report

    module.call_and_report = call_and_report


class Finder:
    """Applies a hook after its module was executed."""

    def find_spec(self, name: str, path: Any = None, target: Any = None) -> Any:
        hook = {"unittest.case": hook_unittest, "_pytest.runner": hook_pytest}.get(name)
        spec: Any = hook and importlib.machinery.PathFinder.find_spec(name, path, target)
        if hook and spec:
            execute = spec.loader.exec_module
            spec.loader.exec_module = lambda module: (execute(module), hook(module))
        return spec


sys.meta_path.insert(0, Finder())

# With PYTHONUNBUFFERED, Python prints an exception in many pieces, and the log line of another thread could split its name.
if hasattr(sys.stderr, "reconfigure"):
    sys.stderr.reconfigure(line_buffering=True, write_through=False)

# This module hides the one of the system or of the project, which therefore runs now.
sys.path[:] = [folder for folder in sys.path if folder != os.path.dirname(__file__)]
hidden: Any = importlib.machinery.PathFinder.find_spec("sitecustomize")
if hidden:
    hidden.loader.exec_module(importlib.util.module_from_spec(hidden))
