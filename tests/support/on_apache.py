"""Repeats the tests of a class with Apache ZooKeeper, in the ring nightly."""
from typing import Any

import launcher_case


class OnApache(launcher_case.Case):
    """Put it before the repeated class. `without` names the tests whose fault or condition needs zkserver."""

    nightly = True

    def __init_subclass__(cls, without: tuple[str, ...] = ()) -> None:
        super().__init_subclass__()
        for name in without:
            assert callable(getattr(cls, name)), name
            setattr(cls, name, None)

    def pc(self, folder: str | None, *args: str, timeout: float | None = None) -> Any:
        if args[0] == "up":
            self.need_apache()
            args = (*args, "--engine", "apache", "--timeout", "170s")
        return super().pc(folder, *args, timeout=timeout)
