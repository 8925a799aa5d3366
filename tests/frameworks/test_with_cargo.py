"""Follows the README for Rust."""

import harness
import user_project
from examples import example
from user_project import replaced

ADDS_JOB = """
let create = || client.create("/job", vec![], Acl::open_unsafe().clone(), CreateMode::PersistentSequential);
create().or_else(|_| create()).unwrap();
ensemble.expect().children("/").is_equal_to(2);
"""


@harness.peers
class Cargo(user_project.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.begin("cargo")
        cls.env["CARGO_PROFILE_DEV_DEBUG"] = "false"
        cls.shell("cargo init --vcs none --lib")
        cls.follow_readme("rust")

        first = example("rust", "rust")
        explored = replaced(example("rust", "rust,ignore", "Every fault at every request"), r"// \.\.\.", ADDS_JOB)
        explored = replaced(explored, r"ExploreOptions::new\(\)", 'pseudo_cluster::typed::ExploreOptions::new().only("create /job#:reply lost")')
        cls.write("tests/example.rs", f"{first}\nmod second {{ {first} }}\n#[test]\nfn adds_one_job() {{ {explored} }}\n")

    def test_alone(self):
        self.assertIn("ok. 1 passed", self.shell("cargo test --test example -- --exact survives_its_leader"))

    def test_in_parallel(self):
        self.assertIn("ok. 2 passed", self.shell("cargo test --test example -- --test-threads 2 survives"))

    def test_explored(self):
        self.assertRegex(self.shell("cargo test --test example adds_one_job", status=101), user_project.FINDING)
