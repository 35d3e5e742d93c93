"""Certificates as they come: some out of date, some for servers alone, renewed under way. And how
TLS connections end."""

import functools
import shutil
import signal
import socket
import ssl
import struct

from support.case import Case, Server, main
from support.certificates import Authority
from support.processes import free_ports
from support.resp import Client, encode
from support.wait import wait_until

PEER_NAME = "node.synchrodb.test"


class Certificates(Case):
    def setUp(self):
        super().setUp()
        self.authority = Authority(self.folder)
        self.pair = self.authority.issue("node", "localhost", PEER_NAME)

    def files(self, pair=None, authorities=None):
        certificate, key = pair or self.pair
        return ("--tls-cert-file", certificate, "--tls-key-file", key, "--tls-ca-cert-file",
                authorities or self.authority.certificate)

    def tls_server(self, *files):
        ports = free_ports(4)
        return Server(self, "--tls-port", ports[3], *(files or self.files()), ports=ports).started()

    @functools.cached_property
    def client_context(self):
        return self.authority.context(self.authority.issue("client"))

    def connect(self, server):
        client = Client(server.tls_port, tls=self.client_context)
        self.addCleanup(client.close)
        return client

    def renew(self, server, times):
        server.process.send(signal.SIGHUP)
        wait_until(lambda: server.log().count("certificates were read again") == times, server.log)

    def bundle(self, *authorities):
        path = self.folder / "authorities.pem"
        path.write_text("".join(one.certificate.read_text() for one in authorities))
        return path

    def test_connections_outlive_a_renewal(self):
        server = self.tls_server()
        clients = [self.connect(server) for _ in range(5)]
        for times in range(1, 5):
            self.renew(server, times)
            for client in clients:
                self.assertEqual(client.call("PING"), "PONG")

    def test_connections_outlive_a_renewal_that_fails(self):
        server = self.tls_server()
        clients = [self.connect(server) for _ in range(3)]
        kept = self.folder / "kept"
        for file, text in ((self.pair[1], "no key"), (self.pair[0], "no certificate")):
            shutil.copy(file, kept)
            file.write_text(text)
            server.process.send(signal.SIGHUP)
            wait_until(lambda: f"{file}: holds no" in server.log(), server.log)  # noqa: B023
            shutil.copy(kept, file)
            for client in clients:
                self.assertEqual(client.call("PING"), "PONG")

    def test_an_authority_that_is_out_of_date_is_left_out(self):
        old = Authority(self.folder, "old")
        pair_of_old = old.issue("client-of-old")
        context_of_old = self.authority.context(pair_of_old)
        old.expire()
        for order in ((old, self.authority), (self.authority, old)):
            server = self.tls_server(*self.files(authorities=self.bundle(*order)))
            self.assertEqual(self.connect(server).call("PING"), "PONG")
            self.assertRegex(server.log(), "authorities.pem: the certificate expired on .*left out")
            with self.assertRaises((ssl.SSLError, ConnectionError)):
                with Client(server.tls_port, tls=context_of_old) as client:
                    client.call("PING")
            server.end()

    def test_without_an_authority_in_date_there_is_no_server(self):
        old = Authority(self.folder, "old")
        old.expire()
        ports = free_ports(4)
        self.assertIn("every certificate in it is out of date",
                      Server(self, "--tls-port", ports[3],
                             *self.files(authorities=self.bundle(old)),
                             ports=ports).refuses())

    def test_a_certificate_for_servers_alone_founds_no_cluster(self):
        pair = self.authority.issue("server", "localhost", PEER_NAME, usage="serverAuth")
        peers = ("--tls-peers", "yes", "--tls-peer-name", PEER_NAME, *self.files(pair))
        ports = free_ports(4)
        members = f"1=127.0.0.1:{ports[1]},2=127.0.0.1:{free_ports(1)[0]}"
        for way in (("--initial-cluster", members), ("--join", "127.0.0.1:1")):
            said = Server(self, *way, *peers, ports=ports).refuses()
            self.assertIn(f"tls-cert-file: {pair[0]}: its extended key usage", said)
            self.assertIn("needs clientAuth", said)
        # Alone, it has nobody to call.
        alone = self.server(*peers)
        self.assertIn("needs clientAuth", alone.log())
        self.assert_serves(alone)

    def test_a_certificate_for_both_sides_founds_one(self):
        pair = self.authority.issue("both", "localhost", PEER_NAME, usage="serverAuth,clientAuth")
        nodes = self.cluster(2, "--tls-peers", "yes", "--tls-peer-name", PEER_NAME,
                             *self.files(pair))
        self.assertNotIn("extended key usage", nodes[0].log())
        self.assert_serves(nodes[1])

    def test_a_certificate_for_servers_alone_is_not_taken_up(self):
        """The connections between nodes would last until one breaks."""
        pair = self.authority.issue("both", "localhost", PEER_NAME, usage="serverAuth,clientAuth")
        other = self.authority.issue("server", "localhost", PEER_NAME, usage="serverAuth")
        node = self.server("--tls-peers", "yes", "--tls-peer-name", PEER_NAME, *self.files(pair))
        for kept, new in zip(pair, other, strict=True):
            shutil.copy(new, kept)
        node.process.send(signal.SIGHUP)
        wait_until(lambda: "needs clientAuth" in node.log(), node.log)
        self.assertNotIn("certificates were read again", node.log())

    def test_an_end_is_told_from_a_cut(self):
        """By close_notify: without it, a client cannot know that it has read all that there was."""
        server = self.tls_server()
        context = self.authority.context(self.authority.issue("client"))
        for last_words in (b"QUIT\r\n", b"CLIENT KILL TYPE normal SKIPME no\r\n",
                           b"*1\r\nPING\r\n"):
            client = Client(server.tls_port)
            self.addCleanup(client.close)
            client.socket = context.wrap_socket(client.socket, server_hostname="localhost",
                                                suppress_ragged_eofs=False)
            self.assertEqual(client.call("PING"), "PONG")
            client.send(last_words)
            while client.socket.recv(1 << 16):  # raises where the connection is cut
                pass
        self.assertNotIn("tls.c++", server.log())

    def test_who_leaves_without_a_word_harms_nobody(self):
        """In the middle of a large reply, too."""
        server = self.tls_server()
        good = self.connect(server)
        good.call("SET", "big", "x" * (8 << 20))
        for i in range(20):
            client = self.connect(server)
            client.send(encode("GET", "big"))
            if i % 2:
                client.more()
            client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER,
                                     struct.pack("ii", i % 4 > 1, 0))
            client.close()
            self.assertEqual(good.call("PING"), "PONG")
        wait_until(lambda: server.metric("clients") == 1, server.log)
        self.assertEqual(good.call("PING"), "PONG")
        self.assertNotIn("tls.c++", server.log())


if __name__ == "__main__":
    main()
