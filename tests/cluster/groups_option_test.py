"""The option `groups` where the members differ in it, or the founders start at different times."""

import time

import pytest

IGNORED = "the option groups differs from the cluster's, and is ignored"
WAITING = "the cluster has one group until every member has started"


@pytest.fixture
def cluster(cluster_of):
    """None of its nodes runs yet."""
    made = cluster_of(3)
    yield made
    made.close()


def start_two_of_three(cluster, groups):
    """Node 1 is the first leader."""
    cluster.nodes[1].own_options = {"groups": groups}
    cluster.nodes[2].own_options = {"groups": 3, "election-timeout-ms": 5000}
    cluster.launch(1)
    cluster.launch(2)
    cluster.wait_until_serving(1, 2)
    assert cluster.leader() == 1
    cluster.wait(lambda: WAITING in cluster.nodes[2].log(), "node 2 says what it waits for")


def test_the_first_leader_founds_its_groups_once_the_last_founder_has_started(cluster):
    start_two_of_three(cluster, groups=3)
    cluster.restart(3)
    cluster.wait(lambda: len(cluster.groups()) == 3, "there are three groups")


@pytest.mark.long
def test_a_last_founder_that_starts_late_causes_no_warning(cluster):
    start_two_of_three(cluster, groups=3)
    time.sleep(4)  # node 2 has followed for more than five seconds
    cluster.restart(3)
    cluster.wait(lambda: len(cluster.groups()) == 3, "there are three groups")
    time.sleep(7)  # a warning would have come by then
    assert IGNORED not in cluster.nodes[2].log()


def test_a_later_leader_does_not_split_a_cluster_that_is_in_use(cluster):
    start_two_of_three(cluster, groups=1)
    time.sleep(4)  # node 2 has followed for more than five seconds
    cluster.transfer_leadership(2)
    cluster.restart(3)
    cluster.wait(lambda: IGNORED in cluster.nodes[2].log(), "node 2 warns")
    assert len(cluster.groups()) == 1


def test_a_member_that_restarts_with_another_number_warns_and_changes_nothing(sharded):
    before = [group["slots"] for group in sharded.groups()]
    sharded.terminate(2)
    sharded.nodes[2].own_options["groups"] = 5
    sharded.restart(2)
    if sharded.leader() != 2:
        sharded.transfer_leadership(2)
    sharded.wait(lambda: IGNORED in sharded.nodes[2].log(), "node 2 warns")
    assert [group["slots"] for group in sharded.groups()] == before
