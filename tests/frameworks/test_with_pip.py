"""Follows the README for Python with pip, pytest, pytest-xdist and unittest."""

import sys

import harness
import user_project
from examples import client_example, example, service_example
from user_project import forms

ARM = "zookeeper.drop_reply(wait=False)"
SHARED = """
import pytest

@pytest.fixture
def zookeeper(zookeeper_module):
    zookeeper_module.reset()
    return zookeeper_module
"""
PROVIDERS = """
import os
import pytest

@pytest.mark.parametrize("form", ["faulty", "correct"])
def test_provider(zookeeper, form):
    def register():
        if form == "faulty":
            client.delete("/providers/a")
        if not client.exists("/providers/a"):
            client.create("/providers/a", ephemeral=True)

    def on_state(state):
        if state == "CONNECTED":
            client.handler.spawn(register)

    client = KazooClient(zookeeper.hosts)
    client.start()
    client.create("/providers/a", ephemeral=True, makepath=True)
    client.add_listener(on_state)
    try:
        check_failover(zookeeper)
        zookeeper.wait("clients", client=os.getpid())
        zookeeper.wait("clients", session=client.client_id)
    finally:
        client.stop()
"""


@harness.peers
class Pip(user_project.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.begin("python3")
        cls.shell(f"{sys.executable} -m venv ../venv")
        cls.write("constraints.txt", "" if user_project.NEWEST else "pytest==9.2.0\npytest-xdist==3.9.0\nkazoo==2.11.0\n")
        cls.env.update(PATH=f"{cls.root}/venv/bin:{cls.env['PATH']}", PIP_CONSTRAINT=str(cls.folder / "constraints.txt"), PYTHONPATH="")
        cls.follow_readme("pytest")
        cls.shell("pip install pytest-xdist")
        for name in "test_first.py", "test_second.py":
            cls.write(name, client_example("pytest", "python"))

    def test_service(self):
        for name, text in zip(("test_worker.py", "worker.py"), service_example("pytest", "python"), strict=False):
            self.write(name, text)
        self.assertIn("1 passed in", self.shell("pytest test_worker.py"))

    def test_green_and_red(self):
        tests = forms(client_example("pytest", "python"), "its_leader", ARM)
        self.write("test_own.py", tests)
        self.write("test_shared.py", tests + SHARED)
        self.assert_forms(self.shell("pytest test_own.py test_shared.py", status=1), r"^(?:FAILED|ERROR) \S*", sets=2)

    def test_always(self):
        self.write("test_always.py", client_example("pytest", "python") + example("pytest", "python", "Conditions for a period") + PROVIDERS)
        self.assert_providers(self.shell("pytest test_always.py::test_provider", status=1), r"^(?:FAILED|ERROR) \S*")

    def test_in_parallel(self):
        self.assertIn("2 passed", self.shell("pytest -n 2 test_first.py test_second.py"))

    def test_explored(self):
        self.write("test_visits.py", client_example("pytest", "python") + example("pytest", "python", "Every fault at every request"))
        out = self.shell("pytest -v 'test_visits.py::test_counts_visits[set /visits:reply lost]'", status=1)
        self.assertIn("[set /visits:reply lost] FAILED", out)

    def test_unittest(self):
        head, start, test = example("pytest", "python", "unittest").partition("    def test_")
        self.write("survival.py", client_example("pytest", "python") + head + forms(start + test, "its_leader", "self." + ARM))
        self.assert_forms(self.shell("python -m unittest survival", status=1), r"^(?:FAIL|ERROR): \w*")
