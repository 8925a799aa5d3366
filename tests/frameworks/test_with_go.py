"""Follows the README for Go."""

import re

import harness
import user_project
from examples import client_example, example, service_example
from user_project import forms, replaced

ARM = "ensemble.DropReply(zktest.DropReplyOptions{NoWait: true})"
ADDS_JOB = """
if err != nil {
    t.Fatal(err)
}
defer client.Close()
for range [5]int{} {
    if _, err = client.Create("/job", nil, zk.FlagSequence, zk.WorldACL(zk.PermAll)); err == nil {
        break
    }
}
ensemble.Expect().Children("/").IsEqualTo(2)
"""
PROVIDERS = """
func TestProvider_faulty(t *testing.T)  { provide(t, true) }
func TestProvider_correct(t *testing.T) { provide(t, false) }

func provide(t *testing.T, isFaulty bool) {
    ensemble := zktest.Start(t, 3)
    client, events, _ := zk.Connect(strings.Split(ensemble.Hosts, ","), 10*time.Second)
    defer client.Close()
    client.Create("/providers", nil, 0, zk.WorldACL(zk.PermAll))
    go func() {
        for event := range events {
            if event.State == zk.StateHasSession {
                if isFaulty {
                    client.Delete("/providers/a", -1)
                }
                client.Create("/providers/a", nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll))
            }
        }
    }()
    ensemble.Await().Znode("/providers/a").Exists()
    %s
    ensemble.Await().UntilClientsWithSession(client.SessionID())
}
"""
LIBRARY_TEST = """package e2e

import ("testing"; "example.org/pseudocluster/zktest"; "example.test/library")

func TestLibrary(t *testing.T) { zktest.Start(t, library.Servers).Expect().Serving().IsEqualTo(1) }
"""


def readme_command(start):
    return re.search(f"`({start}[^`]*)`", (user_project.TOP / "fixtures/go/README.md").read_text())[1]


@harness.peers
class Go(user_project.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.begin("go")
        cls.env.update(GOFLAGS="", GOWORK="off", CGO_ENABLED="0")
        cls.shell("go mod init example.test/service")
        cls.follow_readme("go")

        first = client_example("go", "go")
        parallel = replaced(first[first.index("func Test") :], r"^func Test.*", "func TestParallelN(t *testing.T) {\nt.Parallel()")
        explored = replaced(example("go", "go", "Every fault at every request"), r"^\s*\.\.\.$", ADDS_JOB)

        own = forms(first[first.index("func Test") :].replace("SurvivesItsLeader", "Form"), "TestForm", ARM)
        shared = replaced(own, r"zktest\.Start.*", "ensemble.In(t)\nensemble.Reset()")
        shared = re.sub(r"(?ms)^func (\w+)(.*?^})", r't.Run("\1", func\2)', shared)
        shared = f"func TestFormShared(t *testing.T) {{\nensemble := zktest.Start(t, 3)\n{shared}}}\n"
        providers = PROVIDERS % user_project.always_example("go", "go")
        cls.write("service_test.go", first + own + shared + parallel + parallel.replace("ParallelN", "ParallelM") + explored + providers)

    def assert_passes(self, flags, tests=1):
        self.assertEqual(self.shell(f"go test -v -count=1 -vet=off {flags}").count("--- PASS"), tests)

    def test_service(self):
        for name, text in zip(("main_test.go", "main.go"), service_example("go", "go"), strict=False):
            self.write("worker/" + name, text)
        self.assert_passes("./worker")

    def test_green_and_red(self):
        self.assert_forms(self.shell("go test -vet=off -run Form", status=1), r"--- FAIL: \S*", sets=2)

    def test_always(self):
        self.assert_providers(self.shell("go test -v -vet=off -run Provider", status=1), r"--- FAIL: \S*")

    def test_in_parallel(self):
        self.assert_passes("-run Parallel -parallel 2", tests=2)

    def test_explored(self):
        self.assertRegex(self.shell("go test -vet=off -run 'AddsOneJob/create_/job#:reply'", status=1), r"FAIL: .*create_/job#:reply")

    def test_the_users_of_a_library_can_tidy_their_modules(self):
        library, user = self.root / "library", self.root / "user"
        self.write("../library/library.go", "package library\n\nconst Servers = 1\n")
        steps = replaced(example("go", "sh", "Libraries"), "/path/to/pseudo-cluster", str(self.clone))
        self.shell(f"cd {library}; go mod init example.test/library\n{steps}")
        self.write("../library/e2e/library_test.go", LIBRARY_TEST)
        self.assertIn("ok ", self.shell(f"cd {library}; export GOFLAGS=-vet=off; {readme_command('go mod tidy -C')}"))

        self.write("../user/user.go", 'package user\n\nimport _ "example.test/library"\n')
        self.shell(f"cd {user}; go mod init user; go mod edit -replace example.test/library=../library; GOPROXY=off go mod tidy")
        self.assertNotIn("pseudocluster", (user / "go.mod").read_text())

    def test_the_line_for_ci(self):
        page = (user_project.TOP / "docs/testing-your-service.md").read_text()
        project = self.root / "ci"
        self.write("../ci/library/library.go", "package library\n\nconst Servers = 1\n")
        self.write("../ci/e2e/library_test.go", LIBRARY_TEST)
        self.shell(f"cd {project}; go mod init example.test; mkdir tools; ln -s {self.clone} tools/pseudo-cluster")
        self.assertIn("ok ", self.shell(f"cd {project}; export GOFLAGS=-vet=off; " + re.search(r"(?m)^go mod edit .*", page)[0]))

    @harness.nightly
    def test_trimpath(self):
        self.assert_passes("-run Survives -trimpath")

    def test_vendor_with_a_relative_path(self):
        self.addCleanup(self.shell, "rm -rf vendor")
        self.shell("go mod edit -replace example.org/pseudocluster=../clone/fixtures/go; go mod vendor")
        self.assert_passes("-run Survives -mod=vendor")
