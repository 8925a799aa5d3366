"""Follows the README for Rust. The client's crates take minutes to compile; tests/fixtures/check_rust.py tests the fixture without them."""

import harness
import user_project
from examples import client_example, example, service_example
from user_project import forms, replaced

ARM = "ensemble.drop_reply_with(pseudo_cluster::typed::DropReplyOptions::new().no_wait());"
ADDS_JOB = """
let create = || block_on(client.create("/job", b"", &CreateMode::PersistentSequential.with_acls(Acls::anyone_all())));
create().or_else(|_| create()).unwrap();
ensemble.expect().children("/").is_equal_to(2);
"""
PROVIDERS = """
#[test] fn provider_faulty() { provide(true) }
#[test] fn provider_correct() { provide(false) }

fn provide(is_faulty: bool) {
    let ensemble = Ensemble::start(3);
    let client = block_on(Client::connect(&ensemble.hosts())).unwrap();
    block_on(client.create("/providers", b"", &CreateMode::Persistent.with_acls(Acls::anyone_all()))).unwrap();
    let register = |client: &Client| block_on(client.create("/providers/a", b"", &CreateMode::Ephemeral.with_acls(Acls::anyone_all())));
    register(&client).unwrap();

    let mut states = client.state_watcher();
    std::thread::spawn(move || {
        while !states.peek_state().is_terminated() {
            if block_on(states.changed()) != zookeeper_client::SessionState::SyncConnected {
                continue;
            }
            if is_faulty {
                block_on(client.delete("/providers/a", None)).ok();
            }
            register(&client).ok();
        }
    });
    %s
    ensemble.wait().until_clients_with_pid(std::process::id().into());
}
"""


@harness.nightly
class Cargo(user_project.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.begin("cargo")
        cls.env.update(CARGO_PROFILE_DEV_DEBUG="false", CARGO_INCREMENTAL="0")
        cls.shell("cargo init --vcs none --lib")
        cls.follow_readme("rust")

        first = client_example("rust", "rust")
        explored = replaced(example("rust", "rust,ignore", "Every fault at every request"), r"// \.\.\.", ADDS_JOB)
        explored = replaced(explored, r"ExploreOptions::new\(\)", 'pseudo_cluster::typed::ExploreOptions::new().only("create /job#:reply lost")')

        own = forms(first[first.index("#[test]") :].replace("survives_its_leader", "own_form"), "own_form", ARM)
        static, lock = example("rust", "rust,ignore").splitlines()
        shared = static + replaced(own, "let ensemble = .*", lock + "let ensemble = &zk; ensemble.reset();").replace("own_form", "shared_form")
        calls = example("rust", "rust,ignore", "Options, conditions and results")
        first_and_calls = f"{first}pub fn calls() {{\nuse pseudo_cluster::typed::*;\nuse std::time::Duration;\n{calls}}}\n"  # calls() is only compiled
        own += PROVIDERS % user_project.always_example("rust", "rust,ignore")
        cls.write("tests/example.rs", f"{first_and_calls}{own}{shared}\nmod second {{ {first} }}\n#[test]\nfn adds_one_job() {{ {explored} }}\n")
        cls.shell("cargo test --test example --no-run", seconds=1800)  # otherwise the first test compiles all crates within its own limit

    def test_service(self):
        for name, text in zip(("tests/worker.rs", "src/bin/worker.rs"), service_example("rust", "rust"), strict=False):
            self.write(name, text)
        self.assertIn("ok. 1 passed", self.shell("cargo test --test worker"))

    def test_tokio(self):
        """Has a project of its own, because the features of the client differ. It reuses the compiled dependencies."""
        heading = "Async tests"
        self.shell("cargo new --vcs none --lib ../async_service")
        self.write("../async_service/src/lib.rs", "#[cfg(test)]\nmod tests {\n%s}\n" % example("rust", "rust", heading))
        steps = f"cargo add --dev --path {self.clone}/fixtures/rust\n" + example("rust", "sh", heading)
        self.assertIn("ok. 1 passed", self.shell(f"cd ../async_service\n{steps}cargo test --lib --target-dir {self.folder}/target"))

    def test_green_and_red(self):
        self.assert_forms(self.shell("cargo test --test example _form_", status=101), r"^---- \w*", sets=2)

    def test_always(self):
        self.assert_providers(self.shell("cargo test --test example provider_", status=101), r"^---- \w*")

    def test_in_parallel(self):
        self.assertIn("ok. 2 passed", self.shell("cargo test --test example -- --test-threads 2 survives"))

    def test_explored(self):
        self.assertRegex(self.shell("cargo test --test example adds_one_job", status=101), user_project.FINDING)
