#!/usr/bin/env python3
"""Tests that each container engine gives a loaded image the name that docs/install.md uses.

The archive is made of an empty folder of programs, because only its names matter. Sources: images.go and archive/importer.go of containerd,
which Docker uses as well since its version 29; load.go and pull.go in libimage of Podman; tarexport/load.go of Docker."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import tarfile
import tempfile
import unittest
from typing import Any

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
VERSION = "1.2.3"


def full(name: str) -> str:
    """Returns the complete reference for a name that a user types."""
    return name if "/" in name else "docker.io/library/" + name


def by_docker(files: dict[str, Any]) -> str:
    """The image store of Docker up to 28."""
    return full(files["manifest.json"][0]["RepoTags"][0])


def by_containerd(files: dict[str, Any]) -> str:
    """Docker from 29 on, ctr, nerdctl, k3s and kind. The annotation for a tag is a name only if it contains the repository."""
    annotations = files["index.json"]["manifests"][0]["annotations"]
    return str(annotations.get("io.containerd.image.name") or annotations["org.opencontainers.image.ref.name"])


def by_podman(files: dict[str, Any]) -> str:
    """Podman looks for a short name in all repositories."""
    annotations = files["index.json"]["manifests"][0]["annotations"]
    name = annotations.get("io.containerd.image.name") or annotations["org.opencontainers.image.ref.name"]
    return str(name if "/" in name else "localhost/" + name)


class Names(unittest.TestCase):
    def files_of(self, *server: str) -> dict[str, Any]:
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "image.tar")
            os.makedirs(os.path.join(folder, "programs/share/pseudo-cluster/bin"))
            subprocess.run([sys.executable, os.path.join(TOP, "packaging/image"), os.path.join(folder, "programs"), VERSION, "x86_64", path, *server],
                           check=True)
            with tarfile.open(path) as archive:
                return {name: json.load(archive.extractfile(name)) for name in ("manifest.json", "index.json")}  # type: ignore[arg-type]

    def names(self, image: str, *server: str) -> None:
        with open(os.path.join(TOP, "docs/install.md"), encoding="utf-8") as f:
            documented = set(re.findall(rf"docker run .*?({image}):\d", f.read()))
        self.assertEqual(documented, {image})
        files = self.files_of(*server)
        for loader in by_docker, by_containerd, by_podman:
            self.assertEqual(loader(files), full(f"{image}:{VERSION}"), loader.__doc__)
        self.assertEqual(files["index.json"]["manifests"][0]["annotations"]["org.opencontainers.image.ref.name"], VERSION)

    def test_pseudo_cluster(self) -> None:
        self.names("pseudo-cluster")

    @unittest.skipUnless(os.path.exists("/bin/bash-static") and os.path.exists("/bin/busybox"), "needs bash-static and busybox-static")
    def test_zkserver(self) -> None:
        self.names("zkserver", os.path.join(TOP, "packaging/server"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
