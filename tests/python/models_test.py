"""Objects of one's own, judged by the search of the built-in ones."""

import itertools
import random

import pytest
import synchrodb as sdb
from synchrodb.checkers import IMPOSSIBLE, Model, answers, linearizable
from synchrodb.checkers.sequential import frozen


class Queue(Model):
    initial = ()

    def step(self, state, op):
        if op["f"] == "enqueue":
            return (*state, op["value"])
        return answers(state[0], state[1:]) if state else answers(None, state)


class Register(Model):
    def step(self, state, op):
        return answers(state, state) if op["f"] == "read" else op["value"]


class Lock(Model):
    initial = False

    def step(self, state, op):
        return IMPOSSIBLE if state == (op["f"] == "acquire") else not state


def drawn(draw, model, asks, operations, processes, lies, infos=0.1):
    """A history of a correct object, with some answers spoiled, by processes that overlap."""
    state, events = model.initial, []
    open_, done = {}, 0
    while done < operations or open_:
        process = draw.randrange(processes)
        if process not in open_:
            if done == operations:
                process = next(iter(open_))
            else:
                done += 1
                ask = {"process": process, "key": None, **draw.choice(asks)}
                events.append({"type": "invoke", **ask})
                open_[process] = ask
                continue
        ask = open_.pop(process)
        said = model.step(state, ask)
        if said is IMPOSSIBLE:
            events.append({**ask, "type": "fail"})
            continue
        value = ask.get("value")
        if isinstance(said, tuple) and hasattr(said, "state"):
            value, state = said
        else:
            state = said
        if draw.random() < lies:
            value = draw.randrange(3)
        events.append({**ask, "type": "info"} if draw.random() < infos else
                      {**ask, "type": "ok", "value": value})
    return events


def by_brute_force(model, events):
    """Tries every order of every choice of unanswered operations."""
    ops = []
    for number, event in enumerate(events):
        if event["type"] == "invoke":
            told = next(((n, e) for n, e in enumerate(events)
                         if n > number and e["process"] == event["process"]), (None, None))
            if told[1] is None or told[1]["type"] != "fail":
                answered = told[1] is not None and told[1]["type"] == "ok"
                ops.append((number, told[0] if answered else None, event, told[1]))
    must = [op for op in ops if op[1] is not None]
    may = [op for op in ops if op[1] is None]

    def explains(order):
        state = model.initial
        for place, (_, end, ask, told) in enumerate(order):
            if end is not None and any(end < later[0] for later in order[:place]):
                return False
            said = model.step(state, ask)
            if said is IMPOSSIBLE:
                return False
            if hasattr(said, "state"):
                if end is not None and frozen(said.value) != frozen(told["value"]):
                    return False
                state = said.state
            else:
                state = said
        return True

    return any(explains(order) for count in range(len(may) + 1)
               for chosen in itertools.combinations(may, count)
               for order in itertools.permutations([*must, *chosen]))


ASKS = {
    Queue: [{"f": "enqueue", "value": 1}, {"f": "enqueue", "value": 2}, {"f": "dequeue"}],
    Register: [{"f": "write", "value": 1}, {"f": "write", "value": 2}, {"f": "read"}],
    Lock: [{"f": "acquire"}, {"f": "release"}],
}


@pytest.mark.parametrize("kind", ASKS)
def test_it_judges_as_brute_force_does(kind):
    draw, seen = random.Random(kind.__name__), set()
    for _ in range(250):
        events = drawn(draw, kind(), ASKS[kind], draw.randrange(1, 7), 3, draw.choice([0, 0.2]))
        verdict = linearizable(kind).check(events)
        succeeded = any(event["type"] == "ok" for event in events)
        assert verdict.valid is (by_brute_force(kind(), events) if succeeded else None), events
        seen.add(verdict.valid)
        if verdict.valid is False:
            # What is shown is a contradiction by itself, but for what might have happened besides.
            assert verdict.operations and "process" in verdict.detail
    assert True in seen and (False in seen or kind is Lock)


def test_it_agrees_with_the_built_in_register_on_long_histories():
    draw = random.Random(3)
    for lies in (0, 0, 0.01, 0.05):
        events = drawn(draw, Register(), [{"f": "write", "value": n} for n in range(3)]
                       + [{"f": "read"}] * 3, 800, 5, lies)
        own, ours = linearizable(Register()).check(events), linearizable("register").check(events)
        assert own.valid is ours.valid


def event(type, process, f, value=None, **more):
    return {"type": type, "process": process, "f": f, "value": value, **more}


def test_a_contradiction_explains_itself():
    events = []
    for number in range(50):
        events += [event("invoke", 0, "enqueue", number), event("ok", 0, "enqueue", number)]
        events += [event("invoke", 1, "dequeue"), event("ok", 1, "dequeue", number)]
    events += [event("invoke", 0, "enqueue", 7), event("invoke", 1, "enqueue", 8),
               event("ok", 0, "enqueue", 7), event("ok", 1, "enqueue", 8),
               event("invoke", 2, "dequeue"), event("ok", 2, "dequeue", 9)]
    verdict = sdb.check(events, model=Queue())
    assert verdict.valid is False
    assert "in the state ()" in verdict.detail
    assert "process 2: dequeue returned 9" in verdict.detail
    assert "process 0: enqueue of 3" not in verdict.detail
    assert ":dequeue" in verdict.facts["contradiction"]["edn"]
    assert 102 in verdict.facts["contradiction"]["operations"]


def test_each_key_is_an_object_of_its_own():
    events = [event("invoke", 0, "write", 1, key="a"), event("ok", 0, "write", 1, key="a"),
              event("invoke", 0, "read", key="b"), event("ok", 0, "read", None, key="b")]
    assert linearizable(Register).check(events).valid

    class Whole(Register):
        by_key = False

    assert linearizable(Whole).check(events).valid is False


def test_limits_end_in_an_honest_unknown():
    events = [event("invoke", n, "enqueue", n) for n in range(12)]
    events += [event("ok", n, "enqueue", n) for n in range(12)]
    for n in range(12):
        events += [event("invoke", 0, "dequeue"), event("ok", 0, "dequeue", 11 - n if n else 50)]
    verdict = linearizable(Queue(), steps=2_000).check(events)
    assert verdict.valid is None and "steps" in verdict.detail
    verdict = linearizable(Queue(), memory_mib=1).check(events)
    assert verdict.valid is None and "memory" in verdict.detail


class Unhashable(Model):
    initial = ()

    def step(self, state, op):
        return [*state, op["value"]]


class Forgetful(Model):
    initial = ()

    def step(self, state, op):
        (*state, op["value"])


class Raising(Model):
    def step(self, state, op):
        raise KeyError("mine")


@pytest.mark.parametrize("model, error, words", [
    (Unhashable, TypeError,
     r"model: a state of Unhashable is \[1\], which is not hashable; .*tuple"),
    (Forgetful, TypeError, "model: Forgetful.step returned None .*return forgotten"),
    (Raising, KeyError, "mine"),
])
def test_a_model_with_a_mistake(model, error, words):
    events = [event("invoke", 0, "push", 1), event("ok", 0, "push", 1)]
    with pytest.raises(error, match=words):
        linearizable(model()).check(events)


def test_a_run_is_judged_by_a_model_and_explained_from_its_operations():
    test = sdb.Test(nodes=3, time_limit=12, workload=sdb.workloads.register(keys=2, scripted=True))
    run = test.replace(checker=linearizable(Register())).simulate(1)
    assert run.verdict == "ok" and run.checked.valid

    class Stubborn(Register):  # the second write of a key is refused
        def step(self, state, op):
            return super().step(state, op) if state is None or op["f"] == "read" else IMPOSSIBLE

    run = test.replace(checker=linearizable(Stubborn())).simulate(1)
    assert run.verdict == "violation" and "write of" in run.detail
    story = run.explain()
    rows = run.history.operations
    assert story.anomaly["time"] == max(int(rows["complete_time"][row])
                                        for row in run.checked.operations)
