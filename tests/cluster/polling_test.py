"""The option `busy-poll-us` and its metric are released, so both stay, without an effect."""


def test_the_option_is_accepted_and_the_metric_is_there(cluster_of):
    with cluster_of(1, busy_poll_us=100) as cluster:
        node = cluster.nodes[1]
        node.call("CONFIG", "SET", "busy-poll-us", 0)
        assert node.call("CONFIG", "GET", "busy-poll-us") == [b"busy-poll-us", b"0"]
        assert "synchrodb_loop_polling_seconds_total 0" in node.cli("cluster", "metrics")
