#!/usr/bin/env python3
"""Tests the container images: each digest must be that of its blob, and servers must run in the root folder as in a container."""

from __future__ import annotations

import glob
import gzip
import hashlib
import json
import os
import shutil
import signal
import subprocess
import tarfile
import tempfile
from typing import Any

import machine

machine.enter(target="portable")

import harness
from ensemble import builddir, wait_for


def read_blobs(path: str) -> dict[str, bytes]:
    with tarfile.open(path) as archive:
        return {member.name: archive.extractfile(member).read() for member in archive}  # type: ignore[union-attr]


class Case(harness.Case):
    """Tests of an image. The subclass names its target and file."""
    target = files_of = ""
    files: dict[str, bytes]

    @classmethod
    def setUpClass(cls) -> None:
        machine.make(cls.target)
        image, = glob.glob(f"{builddir()}/{cls.files_of}-*-image-*.tar")
        cls.files = read_blobs(image)

    def blob(self, descriptor: dict[str, Any]) -> bytes:
        """Returns the blob of a descriptor, whose size and digest must be correct."""
        content = self.files["blobs/" + descriptor["digest"].replace(":", "/")]
        self.assertEqual("sha256:" + hashlib.sha256(content).hexdigest(), descriptor["digest"])
        self.assertEqual(len(content), descriptor["size"])
        return content

    def open_image(self) -> tuple[dict[str, Any], bytes]:
        """Returns the configuration and the only layer, as in an OCI layout."""
        self.assertEqual(json.loads(self.files["oci-layout"]), {"imageLayoutVersion": "1.0.0"})
        index, = json.loads(self.files["index.json"])["manifests"]
        manifest = json.loads(self.blob(index))
        config, (layer,) = json.loads(self.blob(manifest["config"])), manifest["layers"]
        plain = gzip.decompress(self.blob(layer))
        self.assertEqual(config["rootfs"]["diff_ids"], ["sha256:" + hashlib.sha256(plain).hexdigest()])
        return config["config"], plain

    def start(self, *arguments: str, **variables: str) -> None:
        """Starts a container with these arguments, or else the default command. Stores the machine, its environment and the process."""
        self.config, layer = self.open_image()
        root = tempfile.mkdtemp(prefix="pseudo-cluster-image-")
        self.addCleanup(shutil.rmtree, root)
        subprocess.run(["tar", "-C", root, "-x"], input=layer, check=True)
        self.container = machine.Machine(root)
        self.addCleanup(self.container.close)
        self.container.write("/etc/hosts", "127.0.0.1 localhost\n")  # as container engines do
        self.environment = {**dict(variable.split("=", 1) for variable in self.config["Env"]), **variables}
        self.process = subprocess.Popen([shutil.which("unshare") or "", "--pid", "--fork", "--kill-child", machine.CHROOT, root,
                                         *self.config["Entrypoint"], *(arguments or self.config["Cmd"])], env=self.environment, text=True,
                                        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(self.process.kill)

    def run_inside(self, *command: str, status: int = 0) -> str:
        return self.container.run(*command, status=status, **self.environment)

    def read_until(self, text: str) -> None:
        """Reads the output of the container up to a line with this text."""
        assert self.process.stdout
        lines = []
        for line in self.process.stdout:
            lines.append(line)
            if text in line:
                return
        self.fail("".join(lines))

    def stop(self) -> str:
        """Stops the container like `docker stop`. Returns the rest of its output."""
        with open(f"/proc/{self.process.pid}/task/{self.process.pid}/children") as f:
            first = int(f.read())
        os.kill(first, signal.SIGTERM)
        self.assertEqual(self.process.wait(30), 0)
        wait_for("all to be gone", lambda: not os.path.exists(f"/proc/{first}"))
        assert self.process.stdout
        return self.process.stdout.read()


class Image(Case):
    target, files_of = "image", "pseudo-cluster"

    def test_docker_finds_the_same_image(self) -> None:
        index, = json.loads(self.files["index.json"])["manifests"]
        manifest = json.loads(self.blob(index))
        old, = json.loads(self.files["manifest.json"])
        self.assertEqual(old["Config"], "blobs/" + manifest["config"]["digest"].replace(":", "/"))
        self.assertEqual(old["Layers"], ["blobs/" + manifest["layers"][0]["digest"].replace(":", "/")])

    def test_container_serves_others_until_it_is_stopped(self) -> None:
        self.start()
        self.read_until("3 ")

        # A server for this machine only would listen on 127.0.0.1. Another loopback address represents another container.
        others = ",".join("127.0.0.5:" + port.split("/")[0] for port in self.config["ExposedPorts"])
        self.run_inside("zkcli", "-server", others, "create", "/shared", "by another")
        self.run_inside("pseudo-cluster", "kill", "leader")
        self.assertIn("by another", self.run_inside("zkcli", "-server", others, "get", "/shared"))
        said = self.stop()
        self.assertIn("killed", said)
        self.assertIn("down in ", said)


class ServerImage(Case):
    """The image that replaces `zookeeper`."""
    target, files_of = "server-image", "zkserver"

    # What users of the image `zookeeper` have in their Compose files and charts.
    HEALTH_CHECKS = ("zkServer.sh status", "bin/zkServer.sh status", "nc -z localhost 2181", "echo ruok | nc localhost 2181 | grep imok",
                     "[ $(echo ruok | nc -w 2 -q 2 127.0.0.1 2181) = imok ]", "echo srvr | nc 127.0.0.1 2181 -w 2 | grep Mode",
                     "wget -qO- http://localhost:8080/commands/ruok | grep ruok",
                     "curl -s -m 20 http://localhost:8080/commands/ruok | grep error | grep null",
                     "/usr/bin/curl -fsS localhost:8080/commands/stat", "echo ruok | netcat localhost 2181 | grep imok",
                     "/usr/bin/env which telnet pidof")

    # Testcontainers searches /proc/net/tcp for the hex digits of a port, and so also finds each longer number that starts with them. This port has
    # all four digits, and Linux never gives it to a client.
    CLOSED_PORT = 0xFFFE

    def test_one_server_takes_the_variables_and_passes_health_checks(self) -> None:
        self.start(ZOO_MY_ID="3", ZOO_SERVERS="server.3=localhost:2888:3888;2181", ZOO_4LW_COMMANDS_WHITELIST="*", ZOO_CFG_EXTRA="snapCount=700")
        self.read_until("binding to port 0.0.0.0/0.0.0.0:2181")
        self.read_until("Started AdminServer on address 0.0.0.0, port 8080 and command URL /commands")
        folder = self.config["WorkingDir"]
        for check in self.HEALTH_CHECKS:
            for shell in ("sh", "bash"):
                self.run_inside(shell, "-c", f"cd {folder} && {check}")
        self.run_inside("nc", "-z", "localhost", str(self.CLOSED_PORT), status=1)
        # The default wait strategy of Testcontainers runs such a command in the container, and tries all three ways.
        for port, status in ((2181, 0), (self.CLOSED_PORT, 1)):
            ways = f"grep -i ':0*{port:x}' /proc/net/tcp*", f"nc -vz -w 1 localhost {port}", f"/bin/bash -c '</dev/tcp/localhost/{port}'"
            for way in ways:
                self.run_inside("/bin/sh", "-c", f"( true && ({way}) ) 2>/dev/null", status=status)
        self.assertIn("snapCount=700", self.run_inside("sh", "-c", "echo conf | nc localhost 2181; cat /conf/zoo.cfg"))
        self.assertEqual(self.run_inside("cat", "/data/myid"), "3\n")
        self.run_inside("zkCli.sh", "-server", "127.0.0.5:2181", "create", "/shared", "x")
        self.stop()

    def test_an_ensemble_of_three(self) -> None:
        self.start("--ensemble", "3", ZOO_TICK_TIME="500", ZOO_CFG_EXTRA="snapCount=700", ZOO_4LW_COMMANDS_WHITELIST="*")
        self.read_until("3 ")
        for port in ("2181", "2182", "2183"):
            conf = self.run_inside("sh", "-c", f"echo conf | nc 127.0.0.5 {port}")
            self.assertIn("tickTime=500\n", conf)
        self.run_inside("pseudo-cluster", "kill", "leader")
        self.assertIn("down in ", self.stop())


if __name__ == "__main__":
    harness.main()
