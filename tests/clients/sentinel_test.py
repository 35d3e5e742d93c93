#!/usr/bin/env tests/run
"""Clients that are configured for Redis Sentinel, with the nodes as their sentinels.

usage: sentinel_test.py SERVER
"""

import redis

from clients_support import FAIL_OVER_SECONDS, RedisPyTest, main
from support import resp
from support.resp import ReplyError
from support.wait import wait_until


class Sentinel(RedisPyTest):
    def sentinel(self, **options):
        return redis.Sentinel([("127.0.0.1", port) for port in self.ports], min_other_sentinels=2,
                              socket_timeout=FAIL_OVER_SECONDS, **options)

    def configure(self, name, value):
        for node in range(3):
            client = self.connect(node)
            self.addCleanup(client.config_set, name, client.config_get(name)[name])
            client.config_set(name, value)

    def test_redis_py_goes_on_after_the_masters_death(self):
        sentinel = self.sentinel()
        master = sentinel.master_for("mymaster")
        self.assertEqual(master.incr("count"), 1)
        self.assertEqual(len(sentinel.discover_slaves("mymaster")), 2)
        self.assertEqual(sentinel.slave_for("mymaster").get("count"), b"1")
        self.assertEqual(sentinel.discover_master("mymaster")[1],
                         self.ports[self.cluster.kill_leader()])
        count = wait_until(lambda: master.incr("count"), retry_on=redis.ConnectionError)
        self.assertEqual(count, 2)
        self.assertEqual(master.role()[0], b"master")
        self.assertEqual(len(sentinel.discover_slaves("mymaster")), 1)

    def test_subscribers_hear_of_the_new_master(self):
        """Jedis asks once, and from then on relies on this message."""
        follower = self.connect(self.follower())
        host, old = follower.sentinel_get_master_addr_by_name("mymaster")
        with follower.pubsub() as events:
            events.subscribe("+switch-master")
            self.assertEqual(events.get_message(timeout=FAIL_OVER_SECONDS)["type"], "subscribe")
            self.assertEqual(self.ports[self.cluster.kill_leader()], old)
            message = events.get_message(timeout=FAIL_OVER_SECONDS)["data"]
        _, new = follower.sentinel_get_master_addr_by_name("mymaster")
        self.assertNotEqual(new, old)
        self.assertEqual(message, f"mymaster {host} {old} {host} {new}")

    def test_patterns_without_a_password_hear_of_a_lost_master_and_of_nothing_else(self):
        leader, node = self.cluster.leader(), self.follower()  # while no node needs a password
        admin = self.connect(node)
        host, old = admin.sentinel_get_master_addr_by_name("mymaster")
        self.addCleanup(admin.execute_command, "CONFIG SET", "requirepass", "",
                        "sentinel-auth", "yes")
        admin.execute_command("CONFIG SET", "requirepass", "secret", "sentinel-auth", "no")
        with self.connect(node).pubsub() as events:
            def heard():
                message = events.get_message(timeout=FAIL_OVER_SECONDS)
                return message["channel"], message["data"]

            events.psubscribe("*")
            self.assertEqual(heard(), ("*", 1))
            self.assertEqual(admin.publish("news", "private"), 0)
            self.cluster.kill(leader)
            self.assertEqual(heard(), ("+sdown", f"master mymaster {host} {old}"))
            _, new = admin.sentinel_get_master_addr_by_name("mymaster")
            self.assertEqual(heard(), ("+switch-master", f"mymaster {host} {old} {host} {new}"))
            self.assertIn(("+slave", f"slave {host}:{old} {host} {old} @ mymaster {host} {new}"),
                          [heard(), heard()])
            events.punsubscribe()
            self.assertEqual(heard(), ("*", 0))

    def test_the_master_has_the_configured_names(self):
        self.configure("sentinel-masters", "cache,jobs")
        self.assertTrue(self.sentinel().master_for("jobs").ping())
        self.assertIsNone(
            resp.call(self.ports[0], "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster"))
        self.assertTrue(resp.call(self.ports[0], "SENTINEL", "CKQUORUM", "cache").startswith("OK"))

    def test_only_discovery_can_do_without_the_password(self):
        self.configure("sentinel-auth", "no")
        admin = self.connect(0)
        admin.ping()
        self.addCleanup(admin.config_set, "requirepass", "")
        admin.config_set("requirepass", "secret")
        self.assertEqual(self.sentinel(password="secret").master_for("mymaster").incr("count"), 1)
        self.assertEqual(resp.call(self.ports[0], "SUBSCRIBE", "+switch-master")[0], b"subscribe")
        for command in ("GET count", "SUBSCRIBE news", "PSUBSCRIBE news*", "INFO", "MULTI",
                        "PUBLISH +switch-master x"):
            with self.assertRaisesRegex(ReplyError, "NOAUTH"):
                resp.call(self.ports[0], *command.split())
        admin.config_set("sentinel-auth", "yes")
        with self.assertRaisesRegex(ReplyError, "NOAUTH"):
            resp.call(self.ports[0], "SENTINEL", "MASTERS")


if __name__ == "__main__":
    main()
