#!/usr/bin/env tests/run
"""Passwords and certificates, towards clients and towards the cluster.

usage: security_test.py SYNCHRODB_GRPC SERVER CLI
"""

import shutil
import signal
from itertools import chain

import grpc
import redis

from grpc_support import GrpcServer, main, v1
from support.case import Case
from support.certificates import Authority
from support.wait import wait_until

Code = grpc.StatusCode
GET = v1.GetRequest(key=b"k")
NODE_NAME = "node.synchrodb.test"


def bearer(password):
    return [("authorization", f"Bearer {password}")]


class Security(Case):
    def code(self, call, **options):
        try:
            call(GET, timeout=10, **options)
            return Code.OK
        except grpc.RpcError as error:
            return error.code()

    def test_the_clusters_password_is_asked_of_clients(self) -> None:
        node = self.server("--requirepass", "open sesame")
        server = GrpcServer(self, [node.rpc_port], environment={
            "SYNCHRODB_GRPC_REQUIREPASS": "open sesame"}).started()
        get = server.database().Get
        self.assertEqual(self.code(get), Code.UNAUTHENTICATED)
        for wrong in ("", "open", "open sesame!"):
            self.assertEqual(self.code(get, metadata=bearer(wrong)), Code.UNAUTHENTICATED, wrong)
        self.assertEqual(self.code(get, metadata=bearer("open sesame")), Code.OK)
        with self.assertRaises(grpc.RpcError) as refused:
            next(server.database().Watch(v1.WatchRequest(), timeout=10))
        self.assertEqual(refused.exception.code(), Code.UNAUTHENTICATED)

    def test_a_wrong_password_for_the_cluster_is_this_servers_trouble(self) -> None:
        node = self.server("--requirepass", "open sesame")
        server = GrpcServer(self, [node.rpc_port], "--requirepass", "wrong").start()
        wait_until(lambda: "does not answer" in server.log(), server.log)
        self.assertEqual(self.code(server.database().Get, metadata=bearer("wrong")),
                         Code.UNAVAILABLE)

    def test_calls_are_those_of_an_acl_user(self) -> None:
        node = self.server()
        everybody = GrpcServer(self, [node.rpc_port]).started().database()
        admin = redis.Redis(port=node.port, single_connection_client=True)
        admin.execute_command("ACL SETUSER app on >secret +@all ~app:*")
        login = ("--user", "app", "--requirepass", "secret")
        app = GrpcServer(self, [node.rpc_port], *login).started().database()
        as_app = {"metadata": bearer("secret")}
        self.assertEqual(self.code(app.Get, **as_app), Code.PERMISSION_DENIED)

        def put(session):
            return v1.PutRequest(key=b"app:k", id=v1.WriteId(session=session, sequence=1))

        own = put(app.OpenSession(v1.OpenSessionRequest(), **as_app).session)
        self.assertEqual(app.Put(own, **as_app), app.Put(own, **as_app))
        foreign = put(everybody.OpenSession(v1.OpenSessionRequest()).session)
        everybody.Put(foreign)
        with self.assertRaisesRegex(grpc.RpcError, "SESSIONEXPIRED"):
            app.Put(foreign, **as_app)

        admin.execute_command("ACL SETUSER default off")
        self.assertEqual(self.code(everybody.Get), Code.UNAUTHENTICATED)

    def test_tls_shows_and_asks_for_certificates(self) -> None:
        authority = Authority(self.folder)
        certificate, key = authority.issue("server", "localhost")
        node = self.server()
        server = GrpcServer(self, [node.rpc_port], "--tls-cert-file", certificate,
                            "--tls-key-file", key, "--tls-ca-cert-file", authority.certificate,
                            "--tls-auth-clients").started()
        believed = authority.certificate.read_bytes()
        shown = [path.read_bytes() for path in authority.issue("client")]
        good = grpc.ssl_channel_credentials(believed, shown[1], shown[0])
        self.assertEqual(self.code(server.database(good).Get), Code.OK)
        stranger = Authority(self.folder, "stranger")
        other = [path.read_bytes() for path in stranger.issue("other")]
        for bad in (grpc.ssl_channel_credentials(believed),
                    grpc.ssl_channel_credentials(believed, other[1], other[0]),
                    grpc.ssl_channel_credentials(stranger.certificate.read_bytes(), shown[1],
                                                 shown[0]),
                    None):
            self.assertEqual(self.code(server.database(bad).Get), Code.UNAVAILABLE)

    def tls_node(self):
        """A node whose RPC port speaks TLS, and its files by the gRPC server's options."""
        authority = Authority(self.folder)
        certificate, key = authority.issue("node", NODE_NAME)
        node = self.server("--tls-peers", "yes", "--tls-cert-file", certificate,
                           "--tls-key-file", key, "--tls-ca-cert-file", authority.certificate)
        return node, {"--cluster-cert-file": certificate, "--cluster-key-file": key,
                      "--cluster-ca-cert-file": authority.certificate}

    def tls_gateway(self, node, files, name=NODE_NAME):
        return GrpcServer(self, [node.rpc_port], "--cluster-tls", "--cluster-name", name,
                          *chain.from_iterable(files.items()))

    def test_nodes_that_speak_tls(self) -> None:
        server = self.tls_gateway(*self.tls_node()).started()
        self.assertEqual(self.code(server.database().Get), Code.OK)

    def test_certificates_towards_nodes_are_read_again(self) -> None:
        node, files = self.tls_node()
        server = self.tls_gateway(node, files).started()
        other = Authority(self.folder, "other")
        for new, old in zip((*other.issue("new-node", NODE_NAME), other.certificate),
                            files.values(), strict=True):
            shutil.copy(new, old)
        server.process.send(signal.SIGHUP)
        wait_until(lambda: server.ready() and "certificates were read again" in server.log(),
                   server.log)
        node.end()
        node.started()  # with the new ones alone
        get = server.database().Get
        wait_until(lambda: self.code(get) == Code.OK, server.log)

    def test_sighup_without_tls_changes_nothing(self) -> None:
        server = GrpcServer(self, [self.server().rpc_port]).started()
        server.process.send(signal.SIGHUP)
        wait_until(lambda: "no certificates to read again" in server.log(), server.log)
        self.assertEqual(self.code(server.database().Get), Code.OK)

    def test_a_failed_reload_names_the_option_and_keeps_the_certificates(self) -> None:
        node, files = self.tls_node()
        own = shutil.copy(files["--cluster-ca-cert-file"], self.folder / "own.pem")
        server = self.tls_gateway(node, files | {"--cluster-ca-cert-file": own}).started()
        own.write_text("truncated")
        server.process.send(signal.SIGHUP)
        wait_until(lambda: "cannot be used" in server.log(), server.log)
        self.assertIn("--cluster-ca-cert-file", server.log())
        node.end()
        node.started()  # forces a new handshake
        get = server.database().Get
        wait_until(lambda: self.code(get) == Code.OK, server.log)

    def test_a_wrong_name_of_the_nodes_names_the_option(self) -> None:
        server = self.tls_gateway(*self.tls_node(), name="other.synchrodb.test").start()
        wait_until(lambda: "--cluster-name says" in server.log(), server.log)

    def test_wrong_options_are_told_before_anything_listens(self) -> None:
        missing = self.folder / "missing.pem"
        for options, words in [
            (["--tls-cert-file", missing], "go together"),
            (["--tls-cert-file", missing, "--tls-key-file", missing], str(missing)),
            (["--tls-auth-clients"], "--tls-ca-cert-file"),
            (["--cluster-cert-file", missing], "--cluster-tls"),
            (["--cluster-tls", "--cluster-ca-cert-file", missing], "--cluster-ca-cert-file"),
            (["--cluster-tls", "--cluster-key-file", missing],
             "--cluster-cert-file, --cluster-key-file"),
            (["--max-calls", "0"], "--max-calls"),
            (["--nodes", "nowhere"], "HOST:PORT"),
            (["--config", self.folder / "missing.toml"], "missing.toml"),
        ]:
            server = GrpcServer(self, [1], *options)
            if "--nodes" in options:
                del server.command[1:3]
            server.start()
            self.assertIn(server.process.wait(30), (1, 2), options)
            self.assertIn(words, server.log())

    def test_options_come_from_a_file_too(self) -> None:
        node = self.server()
        file = self.folder / "grpc.toml"
        file.write_text('max-watches = 0\nloglevel = "debug"\n')
        server = GrpcServer(self, [node.rpc_port], "--config", file).started()
        with self.assertRaises(grpc.RpcError) as refused:
            next(server.database().Watch(v1.WatchRequest(), timeout=10))
        self.assertEqual(refused.exception.code(), Code.RESOURCE_EXHAUSTED)
        file.write_text("max-wotches = 0\n")
        wrong = GrpcServer(self, [node.rpc_port], "--config", file).start()
        self.assertEqual(wrong.process.wait(30), 2)
        self.assertIn("max-wotches", wrong.log())

    def test_a_port_that_is_taken_is_named(self) -> None:
        node = self.server()
        first = GrpcServer(self, [node.rpc_port]).started()
        second = GrpcServer(self, [node.rpc_port])
        second.command[second.command.index("--port") + 1] = str(first.port)
        second.start()
        self.assertEqual(second.process.wait(30), 1)
        self.assertIn(f"127.0.0.1:{first.port} (--bind, --port)", second.log())


if __name__ == "__main__":
    main()
