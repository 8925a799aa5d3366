"""Tests the curl of the image zkserver with the commands of public health checks."""
import http.server
import os
import shutil
import socket
import subprocess
import threading

import harness
import needs
from ensemble import DEADLINE, ports

CURL = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../packaging/server/curl")


class Curl(harness.Case):
    def setUp(self):
        if not shutil.which("busybox"):
            self.skipTest("busybox is not installed")

    def curl(self, *arguments, given=""):
        done = subprocess.run(["bash", CURL, *arguments], input=given, capture_output=True, text=True, timeout=DEADLINE)
        return done.returncode, done.stdout, done.stderr

    def test_health_checks(self):
        port = ports.take()
        server = self.ensemble(1, options={"admin.enableServer": "true", "admin.serverAddress": "127.0.0.1", "admin.serverPort": port}).start()[1]
        ruok, missing = "http://127.0.0.1:%d/commands/ruok" % port, "127.0.0.1:%d/missing" % port
        for options in ["-s", "-m", "20"], ["-fsSm20"], ["--fail", "-H", "Accept: application/json", "--max-time", "20.5"]:
            status, out, err = self.curl(*options, ruok)
            self.assertEqual((status, err), (0, ""))
            self.assertIn('"error" : null', out)
        self.assertEqual(self.curl("-s", "-o", "/dev/null", "-w", r"%{http_code}\n", ruok), (0, "200\n", ""))
        self.assertRegex(self.curl("-sI", ruok)[1], r"^HTTP/1\.\d 200 OK")
        self.assertEqual(self.curl("-so/dev/null", "-w%{http_code}", missing), (0, "404", ""))
        status, out, err = self.curl("-fsS", missing)
        self.assertEqual((status, out), (22, ""))
        self.assertRegex(err, r"^curl: \(22\) .* 404$")
        self.assertIn("Mode: standalone", self.curl("-s", "telnet://%s:%d" % server.address, given="srvr\n")[1])

    def test_failures(self):
        with socket.socket() as s:
            s.bind(("127.0.0.1", 0))
            url = "http://127.0.0.1:%d/" % s.getsockname()[1]
            if needs.REFUSALS.allows("a refused connection"):
                self.assertEqual(self.curl("-s", "-w", "%{http_code}", url), (7, "000", ""))
            s.listen()
            self.assertEqual(self.curl("-s", "-m", "1", url), (28, "", ""))
            self.assertEqual(self.curl("-s", "--data", "x", url)[0], 2)
            self.assertEqual(self.curl("-s", url.replace("http", "https"))[0], 1)
            s.listen(0)  # with a full backlog, the next connection attempt gets no answer
            self.assertEqual(self.curl("-s", "--connect-timeout", "0.2", "-w", "%{http_code}", url), (28, "000", ""))
            for options in [url], ["-w", "%{time_total}"], ["-b", "cookies.txt"], ["--retry", "x"]:
                self.assertEqual(self.curl("-s", *options, url)[0], 2, options)

    def serve(self, codes, listens=True):
        """Returns a server that answers with these codes in turn, and its URL. The body is the user agent and the cookies."""
        class Handler(http.server.BaseHTTPRequestHandler):
            wbufsize = -1  # one write, because `curl -f` does not wait for the body

            def do_GET(self):
                self.send_response(codes.pop(0))
                self.end_headers()
                self.wfile.write(("%s|%s|%s" % (self.path, self.headers["User-Agent"], self.headers["Cookie"])).encode())

            def log_message(self, *_):
                pass

        server = http.server.HTTPServer(("127.0.0.1", 0), Handler, bind_and_activate=False)
        self.addCleanup(server.server_close)
        server.server_bind()
        if listens:
            self.listen(server)
        return server, "http://127.0.0.1:%d" % server.server_address[1]

    def listen(self, server):
        server.server_activate()
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(server.shutdown)

    def test_options_that_change_the_result(self):
        url = self.serve([200, 404, 302, 302])[1]
        self.assertEqual(self.curl("-4", "-A", "me", "-b", "a=1", "--connect-timeout", "20", url + "?q#f")[:2], (0, "/?q|me|a=1"))
        self.assertEqual(self.curl("-s", "--fail-with-body", url), (22, "/|None|None", ""))
        self.assertEqual([self.curl(options, url)[0] for options in ("-s", "-sL")], [0, 2])

    def test_retries(self):
        for codes, options, result in (([503, 200], [], (0, "200")), ([404, 200], [], (22, "404")), ([404, 200], ["--retry-all-errors"], (0, "200")),
                                       ([503, 500, 200], [], (22, "500"))):
            self.assertEqual(self.curl("-sfo/dev/null", "-w%{http_code}", "--retry", "1", *options, self.serve(codes)[1])[:2], result)

    @needs.REFUSALS.required
    def test_retries_after_a_refusal(self):
        server, url = self.serve([200], listens=False)
        self.assertEqual(self.curl("-s", "--retry", "100", url)[0], 7)
        command = ["bash", CURL, "-sSo/dev/null", "--retry", "100", "--retry-delay", "1", "--retry-connrefused", url]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as process:
            self.assertIn("(7)", process.stderr.readline())
            self.listen(server)
            self.assertEqual(process.wait(DEADLINE), 0)
