"""Follows the README for Java with Maven, Gradle, JUnit 4 and 5, TestNG, ScalaTest and Spring."""

import os
import re
import shutil
import textwrap
import zipfile
from pathlib import Path

import ensemble
import harness
import jvm
import maven
import user_project
from examples import client_example, example, service_example
from user_project import NEWEST, TOP, forms, replaced

GRADLE = "9.3.1"
CONSOLE = "org.junit.platform:junit-platform-console-standalone:6.1.3"
PARALLEL = "junit.jupiter.execution.parallel"
EXPLORES = "-Dpseudo-cluster.explore '-Dpseudo-cluster.explore.only=create /job#:reply lost'"

# The recipe of the manual must pass for a closed cache, and fail for one that is still open.
LEAK_TEST = """
import static org.junit.jupiter.api.Assertions.*;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import pseudocluster.Target;

class LeakTest {
    void recipe(pseudocluster.Ensemble zk, CuratorFramework client, AutoCloseable cache) throws Exception { %s }

    @org.junit.jupiter.api.Test
    void separatesTheCases() throws Exception {
        try (var zk = pseudocluster.Ensemble.start(3);
             var client = CuratorFrameworkFactory.newClient(zk.hosts(), new org.apache.curator.retry.RetryForever(100))) {
            client.start();
            CuratorCache closed = CuratorCache.build(client, "/jobs/closed"), open = CuratorCache.build(client, "/jobs/open");
            closed.start();
            zk.await().watches("/jobs").isEqualTo(1);
            recipe(zk, client, closed);

            open.start();
            zk.await().watches("/jobs").isEqualTo(1);
            assertTrue(assertThrows(AssertionError.class, () -> recipe(zk, client, () -> {})).getMessage().contains("/jobs/open"));
        }
    }
}
"""

KOTLIN = """
fun main() = pseudocluster.Ensemble.start(1).use { zk ->
    zk.expect().requests("/a").during { zk.verb("cli", "create", "/a") }.isEqualTo(1)
    zk.expect().requests().during { }.isZero()
    println("requests: " + zk.expect().requests("/a").during { zk.verb("cli", "set", "/a", "x") }.count())
}
"""


def copies(heading="", language="java"):
    """Returns an example as two classes, which would fail on a shared ensemble, and as a class with its green and red forms."""
    text = example("junit5", language, heading) if heading else client_example("junit5", language)
    if heading:
        body = textwrap.indent(example("junit5", "java", "Other frameworks"), "    ")
        head = "@Test\n  public void survivesItsLeader()" if language == "java" else 'test("survives its leader")'
        if heading == "Spring":
            body += "    Assertions.assertEquals(zk.hosts(), hosts);\n"
        text = replaced(text, r"^ *// the tests\n", f"  {head} {{\n{body}  }}\n")
    test = re.search(r"(?ms)^( +)(@Test|test\().*?^\1}\n", text)[0]
    arm = "zk.dropReply(new pseudocluster.DropReplyOptions().noWait());"
    with_forms = text.replace(test, forms(test, "ItsLeader" if language == "java" else "its leader", arm))
    classes = {"FirstTest": text, "SecondTest": text, "FormsTest": with_forms}
    if not heading:
        field = "static PseudoCluster zk = PseudoCluster.of(3);\n@org.junit.jupiter.api.BeforeEach void reset() { zk.reset(); }"
        classes["SharedFormsTest"] = replaced(with_forms, "PseudoCluster zk = .*", field)
    return {name: replaced(source, "SurvivalTest", name) for name, source in classes.items()}


@harness.peers
class Jvm(user_project.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.begin("mvn")

        # Our jars must not get into the user's repository. The downloads of other groups are kept there.
        cls.repository, shared = cls.root / "repository", Path.home() / ".m2/repository"
        cls.repository.mkdir()
        for group in "com", "io", "org":
            (shared / group).mkdir(parents=True, exist_ok=True)
            (cls.repository / group).symlink_to(shared / group)
        cls.env.update(MAVEN_OPTS=f"-Dmaven.repo.local={cls.repository}", JAVA_TOOL_OPTIONS=" ".join(jvm.FAST_START),
                       XDG_CACHE_HOME=str(cls.root / "cache"))
        cls.follow_readme("junit5")

    def setUp(self):
        shutil.rmtree(self.folder)
        self.folder.mkdir()

    # --- build tools, with JUnit 5 ---

    def write_tests(self):
        for name, text in copies().items():
            self.write(f"src/test/java/{name}.java", text)
        shutil.copy(TOP / "tests/frameworks/JobTest.java", self.folder / "src/test/java")

    def write_pom(self, pom):
        self.write("pom.xml", re.sub(r"<version>[1-9]\d*\.[\d.]+(?=</version>\s*(<scope>|</dependency>))", "<version>RELEASE", pom) if NEWEST else pom)

    def test_maven(self):
        self.write_tests()
        self.write_pom(example("junit5", "xml"))
        recipe = re.search(r"(?s)```java\n(.*?)```", (TOP / "docs/reference/recipes.md").read_text())[1]
        self.write("src/test/java/LeakTest.java", LEAK_TEST % recipe)

        for name, text in zip(("test/java/WorkerTest", "main/java/Worker"), service_example("junit5", "java"), strict=False):
            self.write(f"src/{name}.java", text)

        passed = "Tests run: 2, Failures: 0, Errors: 0, Skipped: 0\n"
        finding = "again: mvn .*" + user_project.FINDING
        out = self.shell("mvn -B test -Dtest=FormsTest,SharedFormsTest,LeakTest,WorkerTest,JobTest#annotated", status=1)
        self.assertRegex(out, finding)
        self.assertRegex(out, "FAILURE!.* in JobTest")
        self.assert_forms(out, r"^\[ERROR\] \w+\.\w+", sets=2)
        self.assertRegex(out, "Tests run: 1, Failures: 0, Errors: 0, Skipped: 0.* LeakTest")
        self.assertRegex(out, "Tests run: 1, Failures: 0, Errors: 0, Skipped: 0.* WorkerTest")
        self.assertIn(passed, self.shell(f"mvn -B test -Dtest=FirstTest,SecondTest -D{PARALLEL}.enabled=true -D{PARALLEL}.mode.default=concurrent"))
        self.assertRegex(self.shell(f"mvn -B test -Dtest=JobTest#unchanged {EXPLORES}", status=1), finding)

    def test_the_sources_are_installed(self):
        [path] = self.repository.glob("pseudo-cluster/pseudo-cluster/*/*-sources.jar")
        with zipfile.ZipFile(path) as jar:
            self.assertIn("pseudocluster/KillOptions.java", jar.namelist())

    @harness.nightly
    def test_maven_with_the_replacement_of_curator_test(self):
        self.follow_readme("junit5", "Replacing curator-test")
        self.write_pom(replaced(example("junit5", "xml"), "<artifactId>pseudo-cluster", "<artifactId>pseudo-cluster-curator-test"))
        test = replaced((TOP / "tests/frameworks/JobTest.java").read_text(), r"pseudocluster\.Testing", "org.apache.curator.test.Testing")
        self.write("src/test/java/JobTest.java", replaced(test, r"^import pseudocluster.*|@Explore.*\n.*\n.*\n.*", ""))
        self.assertIn("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0", self.shell("mvn -B test"))

    def find_gradle(self):
        if shutil.which("micromamba"):
            home = self.root / "gradle" if NEWEST else Path(ensemble.cache_folder(), f"gradle-{GRADLE}")
            if not (home / "bin/gradle").exists():
                self.shell(f"micromamba create -qy --no-deps -p '{home}' -c conda-forge gradle{'' if NEWEST else '=' + GRADLE}")
            return home / "bin/gradle"
        if not shutil.which("gradle") or int(re.search(r"Gradle (\d+)", self.shell("gradle --version"))[1]) < 8:
            self.skipTest("no Gradle 8 or later, and no micromamba to install it")
        return "gradle"

    @harness.nightly
    def test_gradle(self):
        # The registry is private, so that --stop reaches no daemon of another build.
        home = Path(ensemble.cache_folder(), "gradle-home")
        gradle = f"'{self.find_gradle()}' -g '{home}' -Dorg.gradle.daemon.registry.base={self.root}/daemons -Dorg.gradle.daemon.idletimeout=60000"
        self.addCleanup(self.shell, f"{gradle} --stop")
        test = f"{gradle} -Dmaven.repo.local={self.repository} test"
        self.write_tests()
        self.write("build.gradle", example("junit5", "groovy", "Gradle") + "test { maxParallelForks = 2 }\n")

        def results():
            return "".join(path.read_text() for path in self.folder.glob("build/test-results/test/*.xml"))

        self.assert_forms(self.shell(f"{test} --tests FormsTest", status=1), r"^(?=.*FAILED)FormsTest > \w+")
        self.shell(f"{test} --tests FirstTest --tests SecondTest")
        self.assertEqual(results().count('tests="1" skipped="0" failures="0" errors="0"'), 2)
        for selection in "annotated", f"unchanged {EXPLORES}":
            out = self.shell(f"{test} --tests JobTest.{selection}", status=1)
            self.assertRegex(out + results(), "again: gradle .*" + user_project.FINDING)

    # --- other frameworks, with their own runners ---

    def prepare(self, heading, language="java"):
        """Writes the two copies of an example. Returns the option for the class path, which lacks JUnit 5 unless the test uses it."""
        newest = [artifact.rpartition(":")[0] + ":RELEASE" for artifact in maven.artifacts_of(self)]
        libraries = maven.jars(str(self.root / self.id()), *newest) if NEWEST else maven.jars_of(self)
        for test, text in copies(heading, language).items():
            self.write(f"{test}.{language}", text)
        [jar] = self.repository.glob("pseudo-cluster/pseudo-cluster/*/*[0-9].jar")
        return "-cp '" + os.pathsep.join([".", str(jar), *libraries]) + "'"

    @maven.uses("org.apache.curator:curator-x-discovery:5.9.0", CONSOLE)
    def test_a_registration_that_vanishes(self):
        """The example of the README, which the manual repeats, fails for ServiceDiscovery, and passes for PersistentNode."""
        path = self.prepare("")
        recipe = re.findall(r"(?s)```java\n(.*?)```", (TOP / "docs/reference/recipes.md").read_text())[1]
        line = user_project.always_example("junit5", "java")
        self.write("ProviderTest.java", replaced(recipe, re.escape(line), line + "zk.await().untilClientsWithPid(ProcessHandle.current().pid());"))
        run = f"java {path} org.junit.platform.console.ConsoleLauncher execute -c ProviderTest"
        out = self.shell(f"javac {path} ProviderTest.java; {run}", status=1)
        self.assertEqual(re.findall(r"methodName = '(\w+)'", out), ["serviceDiscovery"], out)
        self.assertRegex(out, r"(?s)delete /providers/greeter/a.* 1 tests successful")

    @maven.uses("junit:junit:4.13.2")
    def test_junit_4(self):
        path = self.prepare("JUnit 4")
        self.write("Both.java", """class Both { public static void main(String[] words) {
            var result = org.junit.runner.JUnitCore.runClasses(org.junit.experimental.ParallelComputer.classes(), FirstTest.class, SecondTest.class);
            System.out.println(result.getRunCount() + " run, failures: " + result.getFailures());
        } }""")
        self.assert_forms(self.shell(f"javac {path} *.java; java {path} org.junit.runner.JUnitCore FormsTest", status=1), r"^\d\) \w+")
        self.assertIn("2 run, failures: []", self.shell(f"java {path} Both"))
        self.assertIn("junit-vintage-engine", self.shell(f"java -Dpseudo-cluster.explore {path} org.junit.runner.JUnitCore FirstTest", status=1))

    @harness.nightly
    @maven.uses("org.testng:testng:7.13.0")
    def test_testng(self):
        path = self.prepare("TestNG")
        run = f"java {path} org.testng.TestNG -testclass"
        self.assert_forms(self.shell(f"javac {path} *.java; {run} FormsTest -verbose 2", status=1), r"^FAILED: \S+")
        self.assertIn("run: 2, Passes: 2", self.shell(f"{run} FirstTest,SecondTest -parallel classes"))

    # The compiler comes first, so that Maven takes its version of Scala's libraries.
    @harness.nightly
    @maven.uses("org.scala-lang:scala-compiler:2.13.18", "org.scalatest:scalatest_2.13:3.2.20")
    def test_scalatest(self):
        path = self.prepare("ScalaTest", language="scala")
        run = f"java {path} org.scalatest.tools.Runner -R . -oW"
        out = self.shell(f"java {path} scala.tools.nsc.Main -usejavacp *.scala; {run} -s FormsTest", status=1)
        self.assert_forms(out, "^(?=.*FAILED)- .*")
        self.assertIn("succeeded 2, failed 0", self.shell(f"{run} -s FirstTest -s SecondTest -P2"))

    @harness.nightly
    @maven.uses("org.springframework:spring-test:7.1.1", "org.springframework:spring-context:7.1.1", CONSOLE)
    def test_spring(self):
        path = self.prepare("Spring")
        run = f"java {path} org.junit.platform.console.ConsoleLauncher execute"
        self.assert_forms(self.shell(f"javac {path} *.java; {run} -c FormsTest", status=1), r"methodName = '\w+")
        run += " -c FirstTest"
        self.assertIn(" 2 tests successful", self.shell(f"{run} -c SecondTest --config {PARALLEL}.enabled=true --config {PARALLEL}.mode.default=concurrent"))

    @harness.nightly
    @maven.uses("org.jetbrains.kotlin:kotlin-compiler-embeddable:2.5.0")
    def test_a_block_in_kotlin(self):
        path = self.prepare("")
        self.write("Block.kt", KOTLIN)
        self.shell(f"java {path} org.jetbrains.kotlin.cli.jvm.K2JVMCompiler -no-stdlib -no-reflect {path} Block.kt")
        self.assertIn("requests: 1", self.shell(f"java {path} BlockKt"))
