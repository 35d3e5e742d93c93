#!/usr/bin/env tests/run
"""What synchrodb-grpc finds at its start: variables, a file, slow name servers.

usage: start_test.py SYNCHRODB_GRPC SERVER CLI
"""

import subprocess

from grpc_support import GrpcServer, main
from support.case import Case
from support.cluster import Binaries
from support.name_server import NameServer
from support.processes import free_ports
from support.wait import DEADLINE


class Start(Case):
    def without_ports(self, *options, **variables):
        """A server whose ports are not given by flags."""
        server = GrpcServer(self, [], environment={
            f"SYNCHRODB_GRPC_{name}": str(value) for name, value in variables.items()})
        server.command = [Binaries.grpc, "--nodes", f"127.0.0.1:{self.server().rpc_port}",
                          *map(str, options)]
        return server

    def test_flags_go_before_the_environment_and_that_before_the_file(self):
        port, by_flag, by_variable, by_file = free_ports(4)
        file = self.folder / "grpc.toml"
        file.write_text(f"port = {port}\nhttp-port = {by_file}\n")
        for expected, server in [
                (by_file, self.without_ports(CONFIG=file)),
                (by_variable, self.without_ports("--config", file, HTTP_PORT=by_variable)),
                (by_flag, self.without_ports("--http-port", by_flag, CONFIG=file,
                                             HTTP_PORT=by_variable))]:
            server.http_port = expected
            server.started().end()

    def test_the_variables_of_kubernetes_services_are_ignored(self):
        port, http = free_ports(2)
        file = self.folder / "grpc.toml"
        file.write_text(f"port = {port}\nhttp-port = {http}\n")
        server = self.without_ports("--config", file, PORT="tcp://127.0.0.1:7479",
                                    HTTP_PORT="tcp://127.0.0.1:80")
        server.http_port = http
        self.assertIn("SYNCHRODB_GRPC_HTTP_PORT describes a service", server.started().log())

    def test_mistakes_name_their_source(self):
        file = self.folder / "grpc.toml"
        file.write_text("prot = 1\n")
        for name, value, said in [("PORT", "x", "SYNCHRODB_GRPC_PORT"), ("CONFIG", file, "prot"),
                                  ("CONFIG", self.folder / "missing.toml", "missing.toml")]:
            done = subprocess.run([Binaries.grpc], env={f"SYNCHRODB_GRPC_{name}": str(value)},
                                  capture_output=True, text=True, timeout=DEADLINE, check=False)
            self.assertEqual(done.returncode, 2)
            self.assertIn(said, done.stderr)

    def test_a_lookup_that_outlasts_an_attempt_is_used(self):
        names = NameServer(self.folder)
        names.answer("127.0.0.1", after_ms=3300)
        server = GrpcServer(self, [], environment=names.environment)
        server.command[2] = f"node.test:{self.server().rpc_port}"
        self.assertRegex(server.started().log(), r"DNS lookup of node\.test:\d+ is slow")


if __name__ == "__main__":
    main()
