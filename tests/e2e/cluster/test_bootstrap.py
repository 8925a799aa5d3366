"""Tests ./bootstrap on imitated systems. Small scripts stand for the package manager and the build tools, so nothing is installed or compiled."""
import contextlib
import os
import pathlib
import pty
import re
import shutil
import subprocess
import tempfile

import harness
from ensemble import wait_for

TOP = pathlib.Path(__file__).resolve().parents[3]
TOOLS = ("awk", "tr", "grep", "sed", "cat", "dirname", "tail", "rm", "find", "env", "chmod", "sh", "sort", "head", "uniq", "wc", "sleep", "touch",
         "mkdir", "cp")
SHELLS = (["sh"], ["bash", "--posix"], ["busybox", "sh"])
PASSES = ': >a.log; echo ":global-test-result: PASS" >a.trs'
# A Python that records the calls of pip. pip fails for the libraries in the file `unavailable`.
PYTHON = """case $* in
--version) echo Python 3.15.0 ;;
"-m venv "*) mkdir -p "$4/bin" && cp "$0" "$4/bin" ;;
"-m pip "*) echo "$*" >>pip; ! echo "$*" | grep -qs -f unavailable ;;
esac"""


class Bootstrap(harness.Case):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="pseudo-cluster-bootstrap-"))
        self.addCleanup(shutil.rmtree, self.folder)
        self.top, self.bin = self.folder / "checkout", self.folder / "bin"
        for name in ("lib", "server", "client", "launcher", "fixtures", "tests"):
            (self.top / name).mkdir(parents=True)
        self.bin.mkdir()
        shutil.copy(TOP / "bootstrap", self.top)
        for name in ("configure.ac", "Makefile.am", *(f"lib/{i}.c" for i in range(200))):
            (self.top / name).touch()
        for name in TOOLS:
            (self.bin / name).symlink_to(shutil.which(name))
        self.imitate(autoconf=":", automake=":", nproc="echo 2", cc="grep -q stdio.h", uname="echo Linux", id="echo 0",
                     autoreconf="printf '#!/bin/sh\\n: >Makefile; cat $0 >config.status; chmod +x config.status; echo >>configured' >configure\n"
                                "chmod +x configure; : >Makefile.in",
                     make='[ ! -f built ] || exit 0; for f in lib/*.c; do echo "  CC       $f"; done; : >built')
        self.lack()

    def imitate(self, **programs):
        for name, text in programs.items():
            path = self.bin / name.replace("_", "-")
            path.write_text(f"#!/bin/sh\n{text}\n")
            path.chmod(0o755)

    def lack(self, *libraries):
        """pkg-config does not find these libraries, unless apt-get has left a file with the name."""
        self.imitate(pkg_config=f'case " {" ".join(libraries)} " in *" $2 "*) [ -f "$2" ] ;; esac')

    def imitate_mac(self):
        self.imitate(uname="echo Darwin", brew=f"echo {self.folder}/brew")

    def bootstrap(self, status=0, shell=("sh",), goal="build", stdin=subprocess.DEVNULL, **env):
        if not shutil.which(shell[0]):
            self.skipTest(shell[0] + " is not installed")
        done = subprocess.run([shutil.which(shell[0]), *shell[1:], self.top / "bootstrap", goal], env={"PATH": str(self.bin), **env}, stdin=stdin,
                              capture_output=True, text=True, timeout=120)
        self.assertEqual((done.returncode, done.stdout), (status, ""), done.stderr)
        return done.stderr

    def configurations(self):
        return len((self.top / "configured").read_text())

    def test_it_prints_its_progress_and_logs_the_rest(self):
        for shell in SHELLS:
            for name in ("configure", "Makefile", "built"):
                (self.top / name).unlink(missing_ok=True)
            self.assertEqual(self.bootstrap(shell=shell).splitlines(),
                             ["==> autoreconf -fi", "==> ./configure", "==> compiling", "    25 %", "    50 %", "    75 %"], shell)
            self.assertEqual((self.top / "bootstrap.log").read_text().count("  CC  "), 200)
            self.assertEqual(self.bootstrap(shell=shell), "", "there is nothing to do")

    @harness.slow
    def test_a_failure_shows_the_error_and_the_log(self):
        self.imitate(make='echo "a.c:1: error: wrong" >&2; for f in lib/*.c; do echo "  CC       $f"; done; exit 2')
        for shell in SHELLS:
            printed = self.bootstrap(1, shell)
            self.assertIn("a.c:1: error: wrong", printed)
            self.assertIn(str(self.top / "bootstrap.log"), printed)

    def test_snappy_of_homebrew_has_no_file_for_pkg_config(self):
        self.imitate_mac()
        self.lack("snappy")
        os.makedirs(self.folder / "brew/opt/snappy/include")
        (self.folder / "brew/opt/snappy/include/snappy-c.h").touch()
        self.assertNotIn("snappy", self.bootstrap())

    @harness.slow
    def test_optional_libraries_do_not_stop_the_build_and_are_used_later(self):
        self.imitate_mac()
        self.lack("snappy", "libgsasl", "mit-krb5-gssapi", "libedit", "ncursesw", "ncurses", "check")
        self.assertIn("brew install snappy gsasl krb5 libedit ncurses check", self.bootstrap())
        self.assertEqual((self.bootstrap(), self.configurations()), ("", 1))
        self.lack()
        self.bootstrap()
        self.assertEqual(self.configurations(), 2)

    def test_the_sqlite_of_apple_is_not_enough(self):
        self.imitate_mac()
        self.imitate(pkg_config='case "$*" in *libdir*sqlite3) echo /usr/lib ;; esac')
        self.assertIn("brew install sqlite ", self.bootstrap(3))
        self.imitate(pkg_config='case "$*" in *libdir*sqlite3) echo /opt/homebrew/opt/sqlite/lib ;; esac')
        self.assertNotIn("sqlite", self.bootstrap())

    @harness.slow
    def test_the_workflow_for_macos_installs_what_bootstrap_names(self):
        job = (TOP / ".github/workflows/packages.yml").read_text().partition("\n  macos:\n")[2]
        script = re.search(r"- run: \|\n((?: {10}.*\n)+)", job)[1]
        self.prepare_check(PASSES)
        (self.bin / "tmux").unlink()
        self.imitate(uname="echo Darwin", brew='[ "$1" != install ] || { shift; touch "$@"; echo "$*" >>installed; }',
                     pkg_config='case "$*" in *libdir*) [ -f sqlite ] || echo /usr/lib ;; *jansson | *snappy) [ -f "$2" ] ;; esac')
        subprocess.run([shutil.which("sh"), "-ec", script], cwd=self.top, env={"PATH": str(self.bin)}, stdin=subprocess.DEVNULL, capture_output=True,
                       check=True, timeout=120)
        self.assertEqual((self.top / "installed").read_text().split(), ["sqlite", "jansson", "snappy", "tmux"])

    def test_only_developers_need_the_second_file(self):
        """The other tests run without it."""
        (self.top / "packaging").mkdir()
        shutil.copy(TOP / "packaging/developer_tools.sh", self.top / "packaging")
        self.imitate(dpkg_query="exit 1", apt_get='echo "$*" >>installed', python3=":", tmux=":", patch=":", openssl=":")
        for goal, env, package in ("packages", {}, "dpkg-dev"), ("lint", {}, "shellcheck"), ("tests", {"CI": "1"}, "musl-tools"):
            self.assertIn("not usable", self.bootstrap(3, goal=goal, **env))
            self.assertIn(package, (self.top / "installed").read_text().split())

    def test_it_selects_the_first_compiler_with_c23(self):
        def selected(**env):
            return subprocess.run([shutil.which("sh"), self.top / "bootstrap", "--compiler"], env={"PATH": str(self.bin), **env},
                                  capture_output=True, text=True, timeout=120).stdout
        self.imitate(cc="! grep -q constexpr", gcc_15="exit 1")
        self.assertEqual(selected(), "")
        for name in "clang-19", "clang-22", "gcc-14", "gcc":
            self.imitate(**{name: ":"})
            self.assertEqual(selected(), name + "\n")
        self.assertEqual((selected(CC="clang-19 -O1"), selected(CC="cc")), ("clang-19 -O1\n", ""))

    def configure_for(self, host):
        """Returns the output of the real configure. It stops early, because the imitated gcc passes only the test for C23."""
        self.imitate(gcc='case $* in *"-x c -") ;; *) exit 1 ;; esac')
        (self.top / "lib/wire").mkdir(exist_ok=True)
        (self.top / "lib/wire/proto.h").touch()
        shutil.copy(TOP / "configure", self.top / "configure")
        shutil.copytree(TOP / "build-aux", self.top / "build-aux", dirs_exist_ok=True, copy_function=shutil.copyfile)
        return subprocess.run(["sh", "configure", "--build=x86_64-test-linux-gnu", "--host=" + host], cwd=self.top, text=True,
                              env={"PATH": str(self.bin) + os.pathsep + os.environ["PATH"]}, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=120).stdout

    def test_only_a_cross_compiler_needs_a_prefix(self):
        self.assertRegex(self.configure_for("x86_64-test-linux-gnu"), r"C23\.\.\. gcc\n")
        self.assertRegex(self.configure_for("s390x-test-linux-gnu"), r"(?s)C23\.\.\. none.*s390x-test-linux-gnu-")

    def test_apt_get_installs_a_newer_compiler_if_gcc_is_too_old(self):
        self.imitate(cc="! grep -q constexpr", dpkg_query="exit 1", apt_get='case $* in *clang-22*) cp ../bin/autoconf ../bin/clang-22 ;; esac',
                     apt_cache='case $* in *" gcc") echo "Version: 4:12.2.0-3" ;; *clang-22) echo "Version: 1:22.1.8-1" ;; esac')
        self.assertIn("gcc libc6-dev clang-22\n", self.bootstrap())

    def test_a_required_library_stops_it(self):
        self.imitate_mac()
        self.lack("jansson")
        self.assertIn("brew install jansson", self.bootstrap(3))

    def test_apt_get_lacks_an_optional_package(self):
        self.lack("jansson", "libgsasl")
        self.imitate(dpkg_query="exit 1", apt_get='case $* in *gsasl*) echo "E: no such package"; exit 100 ;; *jansson*) : >jansson ;; esac')
        self.assertIn("SASL DIGEST-MD5", self.bootstrap())
        self.assertTrue((self.top / "built").exists())

    def test_apt_get_fails(self):
        self.lack("jansson")
        self.imitate(dpkg_query="exit 1", apt_get='echo "E: no such package"; exit 100')
        self.assertIn("E: no such package", self.bootstrap(3))

    def test_each_system_gets_its_own_command(self):
        self.lack("yaml-0.1")
        self.assertNotIn("libyaml-dev", self.bootstrap(3), "the system is unknown")
        self.imitate(apk=":", id="echo 1000")
        self.assertIn("\n  apk add yaml-dev ", self.bootstrap(3))
        self.imitate(zypper=":", apt_get=":", sudo=":")
        self.assertIn("\n  sudo zypper install libyaml-devel\n", self.bootstrap(3))

    def test_a_sudo_that_has_refused_is_not_asked_again(self):
        self.lack("libedit")
        self.imitate(id="echo 1000", dpkg_query="exit 1", apt_get="exit 100", sudo='[ "$1" = -n ] || echo >>asked; exit 1')
        terminal = pty.openpty()
        for end in terminal:
            self.addCleanup(os.close, end)

        for _ in range(2):
            self.assertRegex(self.bootstrap(goal="tests", stdin=terminal[1]), r"\n  apt-get install .*tmux")
        self.assertEqual((self.top / "asked").read_text(), "\n")
        self.assertTrue((self.top / "built").exists())

    def test_conda_is_used_only_if_the_system_lacks_a_library(self):
        conda = self.folder / "my conda"
        (conda / "bin").mkdir(parents=True)
        shutil.copy(self.bin / "pkg-config", conda / "bin")
        self.imitate(make='echo "$(command -v pkg-config)${LDFLAGS-}" >built')
        env = {"CONDA_PREFIX": str(conda), "PATH": f"{conda}/bin:{self.bin}", "LDFLAGS": f" -L{conda}/lib"}

        self.bootstrap(**env)
        self.assertEqual((self.top / "built").read_text(), f"{self.bin}/pkg-config\n")
        self.lack("jansson")
        self.bootstrap(**env)
        self.assertEqual((self.top / "built").read_text(), f"{conda}/bin/pkg-config -L{conda}/lib\n")

    def prepare_check(self, ring):
        """Imitates a machine with the packages of the tests. `make check` runs the script `ring`."""
        shutil.copy(TOP / "tests/count", self.top / "tests")
        self.imitate(python3=PYTHON, tmux=":", patch=":", openssl=":", make=f'case "$*" in *RINGS*) {ring} ;; esac')

    def check(self, stdout, *words, **env):
        return subprocess.Popen([shutil.which("sh"), self.top / "bootstrap", "check", *words], env={"PATH": str(self.bin), **env},
                                stdin=subprocess.DEVNULL, stdout=stdout, stderr=subprocess.DEVNULL, text=True)

    def test_the_environment_is_created_once_and_only_for_the_tests(self):
        self.prepare_check(PASSES)
        self.bootstrap()
        self.assertFalse((self.top / ".venv-tests").exists())

        (self.top / "unavailable").write_text("kerberos\n")
        self.assertIn(str(self.top / "bootstrap.log"), self.bootstrap(goal="tests"), "the failure of kerberos is reported")
        self.assertRegex((self.top / "pip").read_text(), "kazoo.*\n.*kerberos")
        (self.top / "pip").unlink()
        self.assertIn("Python 3.15.0: .venv-tests/bin/python3", self.bootstrap(goal="tests"))
        self.assertFalse((self.top / "pip").exists())

    def test_a_prepared_python_needs_no_environment(self):
        self.prepare_check(PASSES)
        self.assertIn(f"Python 3.15.0: {self.bin}/python3", self.bootstrap(goal="tests", PYTHON=str(self.bin / "python3")))
        self.assertFalse((self.top / ".venv-tests").exists())

    def test_check_without_an_environment_prints_the_cause_above_its_last_line(self):
        self.prepare_check(PASSES)
        (self.top / "unavailable").write_text("kazoo\n")
        self.imitate(bare='case $* in *kazoo*) exit 1 ;; esac')
        cases = [("bootstrap.log", PYTHON, {}), ("kazoo", PYTHON, {"PYTHON": "bare"}),
                 ("3.11.2", '[ "$1" = --version ] && echo Python 3.11.2', {})]
        for cause, python, env in cases:
            self.imitate(python3=python)
            with self.subTest(cause), self.check(subprocess.PIPE, **env) as process:
                *_, first, remedy, last = process.stdout.read().splitlines()
                self.assertIn(cause, first)
                self.assertRegex(remedy, "PYTHON|PATH")
                self.assertEqual((last, process.wait()), ("1 passed, 0 failed", 0))

    def test_check_runs_the_chosen_rings(self):
        self.prepare_check('for goal; do :; done; echo "ran $goal"; : >a.log; echo ":global-test-result: PASS" >a.trs')
        rest = ["check-" + ring for ring in harness.RINGS[1:]]
        cases = {"": ["check"], "--all": ["check", *rest], "--rest": rest, "slow quick": ["check-slow", "check"], "peers sloww": []}
        for words, goals in cases.items():
            with self.subTest(words), self.check(subprocess.PIPE, *words.split()) as process:
                self.assertEqual(re.findall(r"(?m)^ran (.*)", process.stdout.read()), goals)
                self.assertEqual(process.wait(), 0 if goals else 1)

    def test_check_ends_with_failures_skips_commands_and_the_count(self):
        logs = {"check_a": "tests/unit/check_a.c:7:F:limits:test_is_small:0: wrong\n0%: Checks: 1, Failures: 1, Errors: 0\n",
                "tests/check_b": "wrong\nFAIL tests/check_b.sh (exit status: 1)\n",
                "tests/check_quick": "not ok 1 - f.C.test_c\nok 2 - f.C.test_d # SKIP no go\n# repeat: tests/run f.C.test_c\n# 0 passed, 1 failed, 1 skipped\n"}
        for name, text in logs.items():
            (self.top / f"{name}.log").write_text(text)
        self.prepare_check(f"for t in {' '.join(logs)}; do echo ':global-test-result: FAIL' >$t.trs; done; exit 2")
        self.bootstrap()

        with self.check(subprocess.PIPE) as process:
            lines = [line.strip() for line in process.stdout]
        self.assertEqual(process.returncode, 1)
        self.assertEqual(self.configurations(), 2, "configure must see the packages of the tests")
        self.assertIn("1 no go", lines)
        commands = [["UNIT_TEST=is_small", "./check_a"], ["make", "check", "TESTS=tests/check_b.sh"], ["tests/run", "f.C.test_c"]]
        self.assertEqual([line.split() for line in lines[-4:-1]], commands)
        self.assertEqual(lines[-1], "0 passed, 3 failed, 1 skipped")

    def test_check_shows_its_progress_on_a_terminal(self):
        self.prepare_check("printf '1..9\\nok 1 - a\\nnot ok 2 - b\\n' >tests/check_quick.log; echo 'PASS: check_a'; until [ -f seen ]; do sleep 0.05; done")
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        os.set_blocking(ours, False)
        printed = bytearray()

        def shows_the_counts():
            with contextlib.suppress(BlockingIOError):
                printed.extend(os.read(ours, 4096))
            return re.search(rb"\r[^\r]* 2 of 9,\D* 1,\D* 1", printed)
        with self.check(theirs):
            os.close(theirs)
            try:
                wait_for("the progress", shows_the_counts)
            finally:
                (self.top / "seen").touch()
