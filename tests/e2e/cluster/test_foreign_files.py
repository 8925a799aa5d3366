"""In the cluster's folder, commands replace or empty only the files that they have made."""

import hashlib
import json
import pathlib
import shutil

import certs
import launcher_case
from ensemble import wait_for


class ForeignFiles(launcher_case.Case):
    def setUp(self):
        super().setUp()
        self.at = self.cluster()
        self.top = pathlib.Path(self.at)

    def write(self, name, text="mine\n"):
        path = self.top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def test_up_refuses_to_replace_keys_and_passwords(self):
        for option, name in (("--tls", "ca.key"), ("--tls", "client.pem"), ("--tls", "zoo1.p12"), ("--sasl", "jaas.conf")):
            mine = self.write(f"security/{name}")
            status, _, err = self.pc(self.at, "up", "1", "--fast", option)
            self.assertEqual((status, f"security/{name}" in err), (4, True), err)
            self.assertEqual([(file.name, file.read_text()) for file in mine.parent.iterdir()], [(name, "mine\n")])
            mine.unlink()

        other = self.write("security/ca.crt")
        self.ok(self.at, "up", "1", "--fast", "--tls", "--sasl")
        self.ok(self.at, "down", "--clean")
        self.assertEqual(list(other.parent.iterdir()), [other])

    def test_up_refuses_to_replace_a_file_in_run(self):
        mine = self.write("run/pids")
        for _ in range(2):
            self.assertEqual((self.pc(self.at, "up", "1", "--fast")[0], mine.read_text()), (4, "mine\n"))
        mine.rename(self.top / "run/my-pids")
        self.ok(self.at, "up", "1", "--fast")

    def test_our_keys_are_recognised_without_the_record(self):
        for _ in range(2):
            self.ok(self.at, "up", "1", "--fast", "--tls", "--sasl")
            self.ok(self.at, "down")
            shutil.rmtree(self.top / "run")

    def adopt_authority(self):
        """Puts an authority of the user into security/."""
        certs.openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=mine",
                      "-keyout", str(self.top / "security/ca.key"), "-out", str(self.top / "security/ca.pem"))

    def link_outside(self, name):
        outside = pathlib.Path(self.folder, "outside")
        outside.mkdir()
        self.top.mkdir(exist_ok=True)
        (self.top / name).symlink_to(outside)
        return outside

    def test_our_certificates_of_the_users_authority_are_recognised_without_the_record(self):
        (self.top / "security").mkdir(parents=True)
        self.adopt_authority()
        for _ in range(2):
            self.ok(self.at, "up", "1", "--fast", "--tls")
            self.ok(self.at, "down")
            shutil.rmtree(self.top / "run")

        listed = json.loads((self.top / "security/pseudo-cluster-files.json").read_text())
        digest = hashlib.sha256((self.top / "security/zoo1.pem").read_bytes()).hexdigest()
        self.assertEqual((listed["format"], listed["files"]["zoo1.pem"], "ca.key" in listed["files"]), (1, digest, False))

        mine = self.write("security/zoo1.pem")
        self.assertEqual((self.pc(self.at, "up", "1", "--fast", "--tls")[0], mine.read_text()), (4, "mine\n"))

    def test_our_certificates_are_recognised_behind_a_link(self):
        outside = self.link_outside("security")
        self.adopt_authority()
        for _ in range(2):
            self.ok(self.at, "up", "1", "--fast", "--tls")
            files = sorted(outside.iterdir())
            self.ok(self.at, "down", "--clean")
            self.assertEqual(sorted(outside.iterdir()), files)

    def test_spawn_empties_its_own_log_behind_a_link_until_the_record_is_deleted(self):
        log = self.link_outside("logs") / "service-a.log"
        for words, expected in (("one", "two"), "two\n"), (("three",), "two\nthree\n"):
            self.ok(self.at, "up", "1", "--fast")
            for word in words:
                self.ok(self.at, "spawn", "a", "--lazy", "--", "sh", "-c", f"echo {word}; exec sleep 100")
                wait_for("the output", lambda word=word: word in log.read_text())
                self.ok(self.at, "kill", "service:a")
            self.ok(self.at, "down", "--clean")
            self.assertEqual(log.read_text(), expected)

    def test_remove_keeps_a_certificate_of_the_user(self):
        mine = self.write("security/zoo3.pem")
        self.ok(self.at, "up", "3", "--fast")
        self.ok(self.at, "remove", "3")
        self.assertEqual(mine.read_text(), "mine\n")

    def test_add_refuses_to_replace_a_certificate_of_the_user(self):
        mine = self.write("security/zoo4.pem")
        self.ok(self.at, "up", "3", "--fast", "--tls")
        self.assertEqual((self.pc(self.at, "add")[0], mine.read_text()), (4, "mine\n"))
        mine.unlink()
        self.ok(self.at, "add")

    def test_spawn_appends_to_a_foreign_log_and_empties_its_own(self):
        foreign, own = self.write("logs/service-a.log"), self.top / "logs/service-b.log"
        self.ok(self.at, "up", "1", "--fast")
        for word in ("one", "two"):
            for name, log in (("a", foreign), ("b", own)):
                self.ok(self.at, "spawn", name, "--lazy", "--", "sh", "-c", f"echo {word}; exec sleep 100")
                wait_for("the output", lambda log=log, word=word: word in log.read_text())
            self.ok(self.at, "down")
            self.ok(self.at, "up")
        self.assertEqual((foreign.read_text(), own.read_text()), ("mine\none\ntwo\n", "two\n"))
