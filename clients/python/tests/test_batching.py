"""How the lookups of threads become batches, with a stand-in for the server that answers when it is told to."""

import multiprocessing
import signal
import threading
from concurrent.futures import ThreadPoolExecutor
from queue import Empty, SimpleQueue

import pytest

import braid
from braid import _lookups
from braid._lookups import Kind, Lookups
from braid.v1 import object_pb2

MAIN = Kind("lake", "main")
SECONDS = 120


class Server:
    """Records the paths of each request. A request with a held path waits until that is released."""

    def __init__(self):
        self.requests, self.held, self.arrived = [], {}, SimpleQueue()
        self.batch_error = None
        self.lookups = Lookups(self)

    def call(self, request, response, headers):
        is_batch = response is object_pb2.StatObjectsResponse
        paths = [lookup.path for lookup in request.lookups] if is_batch else [request.path]
        self.requests.append(paths if is_batch else request.path)
        if release := self.held.get(paths[0]):
            self.arrived.put(None)
            assert release.wait(SECONDS)
        if not is_batch:
            return object_pb2.Object(path=request.path)
        if self.batch_error:
            raise self.batch_error
        unanswered = {"large": {}, "limited": {"failure": {"code": "busy", "retryable": True}}}
        return response(results=[unanswered.get(path, {"object": {"path": path}}) for path in paths])


@pytest.fixture
def server():
    return Server()


@pytest.fixture
def start(server, monkeypatch):
    """Holds one request in flight, and yields a function that returns once another thread's lookup is queued."""

    def enter_and_tell(queue, own):
        batch = enter(queue, own)
        entered.put(None)
        return batch

    def start(path, kind=MAIN):
        future = threads.submit(server.lookups.one, kind, path)
        entered.get(timeout=SECONDS)
        return future

    enter, entered = _lookups._Queue.enter, SimpleQueue()
    monkeypatch.setattr(_lookups._Queue, "enter", enter_and_tell)
    monkeypatch.setattr(_lookups, "_IN_FLIGHT", 1)
    monkeypatch.setattr(_lookups, "_LONGEST_WAIT_SECONDS", 2 * SECONDS)
    with ThreadPoolExecutor(300) as threads:
        server.held["first"] = threading.Event()
        start("first")
        server.arrived.get(timeout=SECONDS)
        yield start
        for release in server.held.values():
            release.set()


def paths(futures):
    return [future.result(SECONDS).path for future in futures]


def test_a_lone_call_of_another_kind_waits_for_nothing(server, start):
    for change in [{"repository": "other"}, {"reference": "v1"}, {"with_url": True}, {"headers": (("a", "b"),)}]:
        assert paths([start("a", MAIN._replace(**change))]) == ["a"]
    assert server.requests == ["first", *"aaaa"]


def test_waiting_calls_share_a_request_but_none_that_was_sent(server, start):
    server.held["a"] = threading.Event()
    early = [start(path) for path in ["a", "first", "b", "b"]]
    server.held["first"].set()
    server.arrived.get(timeout=SECONDS)
    late = [start(path) for path in "bc"]
    server.held["a"].set()
    assert paths(early + late) == ["a", "first", *"bbbc"]
    assert server.requests == ["first", ["a", "first", "b"], ["b", "c"]]


def test_a_full_batch_and_one_that_has_waited_pass_a_request_that_hangs(server, start, monkeypatch):
    names = [str(number) for number in range(256)]
    assert paths([start(name) for name in names]) == names
    monkeypatch.setattr(_lookups, "_LONGEST_WAIT_SECONDS", 0.001)
    assert paths([start("a")]) == ["a"]
    assert server.requests == ["first", names, "a"]


def test_an_interrupt_of_a_sent_batch_reaches_only_its_leader(server, start):
    server.batch_error = KeyboardInterrupt()
    leader, *others = [start(path) for path in "abc"]
    server.held["first"].set()
    assert isinstance(leader.exception(SECONDS), KeyboardInterrupt)
    assert paths(others) + paths([start("d")]) == ["b", "c", "d"]


def test_a_signal_handler_can_look_up_and_interrupt_a_waiting_leader(server, start, monkeypatch):
    def handle(*_):
        monkeypatch.setattr(_lookups._Queue, "wait_for_turn", lambda _, own: own.close())
        assert server.lookups.one(MAIN, "b").path == "b"
        raise KeyboardInterrupt

    monkeypatch.setattr(_lookups._Queue, "wait_for_turn", lambda *_: signal.raise_signal(signal.SIGUSR1))
    before = signal.signal(signal.SIGUSR1, handle)
    try:
        with pytest.raises(KeyboardInterrupt):
            server.lookups.one(MAIN, "a")
    finally:
        signal.signal(signal.SIGUSR1, before)
    assert paths([start("c")]) == ["c"]
    assert server.requests == ["first", "b", "c"]


def test_a_child_joins_no_batch_of_its_parent(server, start):
    waiting = start("a")
    child = multiprocessing.get_context("fork").Process(target=server.lookups.one, args=(MAIN, "b"))
    child.start()
    child.join(SECONDS)
    child.kill()
    server.held["first"].set()
    assert (child.exitcode, paths([waiting])) == (0, ["a"])


def test_a_path_that_is_no_text_fails_alone(server, start):
    good, bad = start("a"), start("\ud800")
    server.held["first"].set()
    assert paths([good]) == ["a"] and isinstance(bad.exception(SECONDS), ValueError)


def test_what_a_batch_leaves_open_is_asked_alone(server):
    names = ["a", "large", "limited"]
    assert [answer().path for answer in server.lookups.each(MAIN, names)] == names
    assert server.requests == [names, "large", "limited"]


@pytest.mark.parametrize(
    "error",
    [braid.UnavailableError("down", subject="node", retryable=True), braid.UnsupportedError("upgrade", subject="node")],
)
def test_a_server_that_cannot_answer_is_not_tried_again_for_each_path(server, error):
    server.batch_error = error
    for answer in server.lookups.each(MAIN, ["a", "b"]):
        with pytest.raises(type(error), match=str(error)) as raised:
            answer()
        assert raised.value.subject == "node"
    assert server.requests == [["a", "b"]]


def test_lookups_over_the_rate_limit_are_repeated_in_turn_and_delay_no_other(server):
    other, *limited = server.lookups.each(MAIN, ["large", "limited", "limited"])
    server.held["limited"] = threading.Event()
    with ThreadPoolExecutor(2) as threads:
        futures = [threads.submit(answer) for answer in limited]
        try:
            server.arrived.get(timeout=SECONDS)
            assert other().path == "large"
            with pytest.raises(Empty):
                server.arrived.get(timeout=0.2)
        finally:
            server.held["limited"].set()
    assert paths(futures) == ["limited", "limited"]
