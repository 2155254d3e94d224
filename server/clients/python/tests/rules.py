"""Tests the client against stand-ins: connections, timeouts, cancellation, forks and gevent."""

import asyncio
import contextlib
import faulthandler
import functools
import gc
import importlib.util
import itertools
import pickle
import queue
import subprocess
import sys
import threading
import time
import types
import unittest
from concurrent.futures import Future, ThreadPoolExecutor
from unittest import mock

import cairn_client
import grpc
from cairn_client import CairnError
from cairn_client import _wire as wire
from interfaces import IS_ASYNCIO, _call, connect
from standins import Balancer, Node, Operation, refuse

PATIENCE = 60


def until(condition):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, "waited in vain"
        time.sleep(0.01)


async def soon(condition):
    await asyncio.to_thread(until, condition)


class Case(unittest.TestCase):
    def setUp(self):
        faulthandler.dump_traceback_later(3 * PATIENCE, exit=True)
        self.data = {b"a": b"1", b"b": b"2"}
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.pool = self.stack.enter_context(ThreadPoolExecutor(32))
        self.node = self.new_node()

    def new_node(self, **options):
        return self.stack.enter_context(contextlib.closing(Node(self.data, **options)))

    def connect(self, *targets, timeout=PATIENCE):
        addresses = [each.address for each in targets or [self.node]]
        return self.stack.enter_context(connect(addresses, timeout=timeout))

    @contextlib.contextmanager
    def fails(self, reason, outcome="NOT_APPLIED"):
        with self.assertRaises(CairnError) as raised:
            yield raised
        self.assertEqual((raised.exception.reason, raised.exception.outcome), (reason, outcome))


class Connections(Case):
    def cut_off_behind_balancer(self, first_use):
        balancer, other = Balancer(self.node), self.new_node()
        used = first_use(self.connect(balancer))
        balancer.target, self.node.is_serving = other, False
        return used

    def test_writes_leave_a_cut_off_node_behind_a_balancer(self):
        store = self.cut_off_behind_balancer(lambda store: store.get("a") and store)
        self.assertTrue(store.put("a", "2"))

    def test_a_watch_leaves_a_cut_off_node_although_it_gets_heartbeats(self):
        watch = self.cut_off_behind_balancer(lambda store: store.watch())
        self.data[b"news"] = b"1"
        self.assertEqual(watch.poll(PATIENCE).value, "1")

    def test_eventual_reads_leave_a_cut_off_node(self):
        store = self.cut_off_behind_balancer(lambda store: store.get("a") and store)
        self.node.data = {}  # it falls behind
        until(lambda: store.get("a", level="eventual"))

    def test_no_call_looks_like_that_of_a_plain_stub(self):
        """A node that is cut off would close the connection, even if there is no better one."""
        headers = []
        for name in ("Get", "Scan", "Watch"):
            self.node.before[name] = lambda _, call: headers.append(call.invocation_metadata())
        store = self.connect()
        store.get("a")
        next(store.scan())
        store.watch().close()
        self.assertEqual({dict(each).get("cairn-forward") for each in headers}, {"on"})

    def test_waiting_calls_do_not_multiply_the_attempts_to_connect(self):
        balancer = Balancer(None)
        store, meet = self.connect(balancer, timeout=0.5), threading.Barrier(30).wait
        calls = [self.pool.submit(lambda: (meet(), store.get("a"))) for _ in range(30)]
        refused = 0
        while not all(call.done() for call in calls):
            with contextlib.suppress(queue.Empty):
                balancer.held.get(timeout=0.01).close()
                refused += 1
        self.assertLess(refused, 20)

    def test_a_connection_attempt_outlives_the_calls_that_wait_for_it(self):
        balancer = Balancer(None)
        store = self.connect(balancer, timeout=0.25)
        with self.fails("DEADLINE_EXCEEDED"):
            store.get("a")
        balancer.lead(balancer.held.get(), self.node)  # all later attempts hang

        def works():
            with contextlib.suppress(CairnError):
                return store.get("a")

        until(works)

    def test_a_second_attempt_races_one_that_hangs_behind_a_balancer(self):
        balancer = Balancer(None)
        answer = self.pool.submit(self.connect(balancer).get, "a")
        with balancer.held.get():
            balancer.target = self.node
            self.assertEqual(answer.result(), "1")

    def test_failing_writes_do_not_hold_up_eventual_reads(self):
        hung = [self.new_node(), self.new_node()]
        for node in hung:
            node.hanging.add("*")
        store = self.connect(self.node, *hung)
        store.get("a")
        self.node.is_serving = False
        self.pool.submit(store.put, "a", "2")
        for node in hung:
            until(lambda node=node: node.calls["Describe"])
            self.assertEqual(store.get("a", level="eventual"), "1")
            self.assertTrue(node.calls["Describe"][0].is_active())

    def test_a_node_that_does_not_serve_is_better_than_one_that_hangs(self):
        survivor = self.new_node()
        survivor.is_serving = False
        store = self.connect(self.node, survivor)
        store.get("a")
        self.node.hanging.add("*")
        self.assertEqual(store.get("a", level="eventual"), "1")

    def test_open_watches_and_scans_leave_room_for_calls(self):
        node = self.new_node(max_calls=8)
        store = self.connect(node)
        watches = [store.watch() for _ in range(10)]
        scans = [store.scan() for _ in range(10)]
        self.assertEqual({next(scan).key for scan in scans}, {"a"})
        store.put("news", "1")
        self.assertEqual({next(watch).value for watch in watches}, {"1"})
        self.assertEqual(node.open_calls("Watch"), 10)


class Tokens(Case):
    """No client connects here, because none makes a call."""

    def test_a_token_leaves_loopback_in_clear_only_with_insecure(self):
        for endpoints in ("node.invalid", "localhost,192.0.2.1", "127.0.0.1.invalid", "[::]"):
            with self.assertRaisesRegex(ValueError, "in clear .* insecure"):
                connect(endpoints, token="secret")
            connect(endpoints).close()
            connect(endpoints, token="secret", insecure=True).close()
            with mock.patch.dict("os.environ", CAIRN_CLIENT_INSECURE="true"):
                connect(endpoints, token="secret").close()
                self.assertRaises(ValueError, connect, endpoints, token="secret", insecure=False)
        self.assertRaises(TypeError, connect, token="secret", insecure="false")
        connect("LocalHost,127.0.0.1,127.9.9.9,[::1]", token="secret").close()

    def test_a_token_that_is_given_as_its_file_is_not_quoted(self):
        with self.assertRaises(FileNotFoundError) as raised:
            connect(token_file="cairn_secret")
        self.assertNotIn("cairn_secret", f"{raised.exception} {raised.exception.filename}")

    def test_a_key_that_is_given_as_its_file_is_not_quoted(self):
        with self.assertRaisesRegex(ValueError, "not its contents$"):
            connect(tls_ca="ca", tls_certificate="crt", tls_key="-----BEGIN PRIVATE KEY-----")


class Timeouts(Case):
    def test_each_call_takes_a_timeout(self):
        store = self.connect(timeout=10**6)
        store.get("a")
        self.node.hanging.add("*")
        calls = [
            lambda **t: store.get("a", **t),
            lambda **t: store.get_entry("a", **t),
            lambda **t: store.multi_get(["a"], **t),
            lambda **t: store.exists("a", **t),
            lambda **t: store.put("a", "1", **t),
            lambda **t: store.put_all({"a": "1"}, **t),
            lambda **t: store.delete("a", **t),
            lambda **t: store.increment("a", **t),
            lambda **t: next(store.scan(limit=1, **t)),
            lambda **t: store.set_expiry("a", 1, **t),
            lambda **t: store.remove_expiry("a", **t),
            lambda **t: next(store.scan(**t)),
            lambda **t: next(store.keys(**t)),
            lambda **t: store.clear("a", **t),
            lambda **t: store.clear_all(**t),
            lambda **t: store.transact(lambda tx: tx.get("a"), **t),
            lambda **t: store.watch(**t),
        ]
        for call, result in [(each, self.pool.submit(each, timeout=0.05)) for each in calls]:
            self.assertEqual(result.exception().reason, "DEADLINE_EXCEEDED")
            self.assertRaises(ValueError, call, timeout=0)

    def test_a_transaction_has_one_timeout_for_all_its_requests(self):
        def endless(tx):
            for number in itertools.count():
                tx.get(str(number))

        with self.fails("DEADLINE_EXCEEDED"):
            self.connect().transact(endless, timeout=0.1)

    def test_a_short_timeout_is_not_cut_into_shorter_attempts(self):
        store, given = self.connect(timeout=0.24), []
        self.node.before["Get"] = lambda _, context: given.append(context.time_remaining())

        def gets_most_of_the_time():
            with contextlib.suppress(CairnError):
                store.get("a")
            return given and given.pop() > 0.2

        until(gets_most_of_the_time)

    def test_a_poll_waits_for_neither_a_heartbeat_nor_a_connection(self):
        self.node.has_heartbeats = False
        balancer = Balancer(self.node)
        watch = self.connect(balancer).watch()
        self.assertIsNone(watch.poll(0.01))
        self.assertEqual(self.node.open_calls("Watch"), 1)
        balancer.target = None
        self.node.close()
        until(lambda: watch.poll(0.01) or not balancer.held.empty())
        self.data[b"news"] = b"1"
        balancer.lead(balancer.held.get(), self.new_node())
        until(lambda: watch.poll(0.01))


class Overload(Case):
    def setUp(self):
        super().setUp()
        self.node.before["Get"] = lambda _, context: refuse(context, "OVERLOADED")
        self.store = self.connect()
        self.store.exists("a")

    def spend_budget(self):
        """Returns once a call with a short timeout has failed without a retry."""

        def is_not_retried():
            before = len(self.node.calls["Get"])
            calls = [self.pool.submit(self.store.get, "a", timeout=0.2) for _ in range(6)]
            reasons = {call.exception().reason for call in calls}
            return reasons == {"OVERLOADED"} and len(self.node.calls["Get"]) == before + 6

        until(is_not_retried)

    def test_a_spent_budget_delays_a_call_that_has_time(self):
        def refuse_once(_, context):
            del self.node.before["Get"]
            refuse(context, "OVERLOADED")

        self.spend_budget()
        self.node.before["Get"] = refuse_once
        self.assertEqual(self.store.get("a"), "1")

    def test_a_write_with_a_short_timeout_is_not_cut_into_attempts(self):
        given = []
        self.node.before["Put"] = lambda _, context: given.append(context.time_remaining())

        def gets_most_of_the_time():
            self.spend_budget()
            with contextlib.suppress(CairnError):
                self.store.put("a", "1", timeout=1)
            return given and given.pop() > 0.8

        until(gets_most_of_the_time)


class ManyKeys(Case):
    def test_multi_get_stays_within_the_limits(self):
        def limit(request, context):
            assert len(request.keys) <= 10
            if len(request.keys) > 5:
                refuse(context, "ANSWER_TOO_LARGE")

        self.node.before["MultiGet"] = limit
        self.assertEqual(self.connect().multi_get(["a", "x", "b"] * 9), ["1", None, "2"] * 9)

    def test_multi_get_tells_an_empty_value_from_an_absent_one(self):
        self.data[b"empty"] = b""
        store = self.connect()
        self.assertEqual(store.multi_get(["b", "a", "b"]), ["2", "1", "2"])
        self.assertEqual(store.multi_get(["empty", "a", "x"]), ["", "1", None])

    def test_a_multi_get_of_large_values_is_refused_only_the_first_time(self):
        def limit(request, context):
            if sum(len(self.data[key]) for key in request.keys) > 1 << 20:
                refused.append(request)
                refuse(context, "ANSWER_TOO_LARGE")

        self.data[b"large"], refused = bytes(120_000), []
        self.node.before["MultiGet"] = limit
        store = self.connect().binary
        for keys, most_calls in ((["large"] * 10, 7), (["large"] * 10, 5), (["a"] * 10, 2)):
            self.node.calls["MultiGet"].clear()
            self.assertEqual(store.multi_get(keys), [self.data[key.encode()] for key in keys])
            self.assertLessEqual(len(self.node.calls["MultiGet"]), most_calls)
        self.assertEqual(len(refused), 1)

    def test_a_short_scan_takes_one_page_unless_the_node_cannot_give_one(self):
        store = self.connect()
        self.assertEqual(list(store.keys(after="a", limit=10)), ["b"])
        self.assertEqual((len(self.node.calls["Page"]), self.node.calls["Keys"]), (1, []))
        for refusal in (
            lambda _, context: context.abort(grpc.StatusCode.UNIMPLEMENTED, "Of release 0.7."),
            lambda _, context: refuse(context, "INVALID_OPERATION"),
            lambda _, context: refuse(context, "ANSWER_TOO_LARGE"),
        ):
            self.node.before["Page"] = refusal
            self.assertEqual([each.key for each in store.scan(after="a", limit=1)], ["b"])
        self.assertEqual((len(self.node.calls["Page"]), len(self.node.calls["Scan"])), (4, 3))

    def test_a_node_that_might_ignore_the_bounds_of_an_increment_gets_none(self):
        with self.fails("UNIMPLEMENTED"):
            self.connect().try_increment("a", max=1)
        self.assertFalse(self.node.calls["Increment"])

    def test_put_all_stops_reading_and_sending_at_a_failure(self):
        self.node.before["Txn"] = lambda _, context: refuse(context, "DATA_CORRUPT", "UNKNOWN")
        with self.fails("DATA_CORRUPT", "UNKNOWN") as raised:
            self.connect().put_all((str(number), "") for number in itertools.count())
        error = pickle.loads(pickle.dumps(raised.exception))
        self.assertEqual(sorted(error.failures), list(range(error.entries_read)))
        unknown = [each for each in error.failures.values() if each.outcome == "UNKNOWN"]
        self.assertEqual(len(unknown), 10 * len(self.node.calls["Txn"]))
        self.assertLess(len(unknown), error.entries_read)


class Pipelines(Case):
    def setUp(self):
        super().setUp()
        self.stack.enter_context(
            mock.patch("cairn_client._attempts._FIRST_ATTEMPT_SECONDS", PATIENCE)
        )

    def held(self, call, count=16):
        """Starts calls that the node holds until `gate` opens. Some of them are in a pipeline."""
        self.gate, self.seen = threading.Event(), []
        self.stack.callback(self.gate.set)
        self.node.before["Put"] = lambda *each: (self.seen.append(each), self.gate.wait())
        calls = [self.pool.submit(call, str(number)) for number in range(count)]
        until(lambda: len({put.key for put, _ in self.seen}) == count)
        return calls

    @unittest.skipUnless(IS_ASYNCIO, "for the asyncio client")
    def test_a_thousand_gets_take_one_stream_between_two_health_checks(self):
        async def work():
            async with cairn_client.aio.connect(self.node.address, timeout=PATIENCE) as store:
                found = [await store.get("a") for _ in range(100)]
                self.node.messages = 0
                for _ in range(9):
                    found += await asyncio.gather(*(store.get("a") for _ in range(100)))
                self.assertEqual(found, ["1"] * 1000)

        _call(work)
        periods = len(self.node.calls["Check"]) + 1
        alone = [each for each in self.node.calls["Get"] if not isinstance(each, Operation)]
        self.assertLessEqual(len(self.node.calls["Pipeline"]), periods)
        self.assertLessEqual(len(alone), 8 * periods)
        self.assertLessEqual(self.node.messages, 9 + periods)

    def test_a_stream_drains_and_ends_so_that_a_proxy_can_balance_the_next(self):
        store = self.connect()
        calls = self.held(lambda key: store.put(key, "1"))
        checks = len(self.node.calls["Check"])
        until(lambda: len(self.node.calls["Check"]) > checks)
        first = self.node.calls["Pipeline"][0]
        store.get("a")
        self.assertTrue(first.is_active())
        self.assertIsNot(getattr(self.node.calls["Get"][0], "stream", None), first)
        self.gate.set()
        self.assertTrue(all(call.result() for call in calls))
        until(lambda: not first.is_active())

    def test_the_writes_of_a_broken_stream_are_repeated_with_their_ids(self):
        other, repeated = self.new_node(), []
        other.before["Put"] = lambda put, _: repeated.append(put.write_id)
        store = self.connect(self.node, other)
        calls = self.held(lambda key: store.put(key, "1"))
        self.assertTrue(any(isinstance(context, Operation) for _, context in self.seen))
        self.node.close()
        self.assertTrue(all(call.result() for call in calls))
        first = {(put.write_id.sequence, put.write_id.seen_offset) for put, _ in self.seen}
        self.assertEqual({(each.sequence, each.seen_offset) for each in repeated}, first)
        self.assertNotIn(1, {each.attempt for each in repeated})

    def test_a_write_is_in_doubt_only_if_its_stream_was_accepted(self):
        def outcome():
            key = f"later/{next(numbers)}"
            with self.assertRaises(CairnError) as raised:
                store.put(key, "1", timeout=0.1)
            if key.encode() in {put.key for put, _ in self.seen}:
                self.assertEqual(raised.exception.outcome, "UNKNOWN")
            return raised.exception.outcome

        store, numbers = self.connect(), itertools.count()
        self.stack.enter_context(mock.patch("cairn_client._offsets._FRESH_SECONDS", 10**6))
        self.stack.enter_context(mock.patch("cairn_client._nodes.Nodes.leave"))
        self.held(lambda key: store.put(key, "1"))
        until(lambda: outcome() == "UNKNOWN")
        self.node.hanging.add("Pipeline")
        until(lambda: outcome() == "NOT_APPLIED" and self.node.open_calls("Pipeline") > 1)

    def test_a_stream_stays_within_the_bytes_that_its_node_allows(self):
        def hold(put, context):
            if put.key == b"large" and isinstance(context, Operation):
                streams.append(context.stream)
                self.gate.wait()

        self.node.max_unanswered_bytes, streams = 16 << 10, []
        store = self.connect()
        self.held(lambda key: store.put(key, "1"), 8)
        self.node.before["Put"] = hold
        calls = [self.pool.submit(store.put, "large", bytes(7000)) for _ in range(12)]
        until(lambda: len(streams) >= 2)
        self.assertRaises(CairnError, store.put, "large", bytes(7000), timeout=0.1)
        self.assertEqual(max(map(streams.count, streams)), 2)
        self.gate.set()
        self.assertTrue(all(call.result() for call in calls))


class Locks(Case):
    def test_a_waiter_keeps_its_place_with_the_ticket(self):
        def on_put(request, context):
            waits.append(request.lock_wait.ticket if request.HasField("lock_wait") else None)
            return (
                wire.PutResponse(not_met=True, ticket=7)
                if len(waits) == 1
                else grant(request, context)
            )

        store, waits, grant = self.connect(), [], self.node.on_Put
        self.node.on_Put = on_put
        store.lock("lock", ttl=3600).release()
        store.lock("lock", ttl=3600, wait=0).release()
        self.assertEqual(waits, [0, 7, None])


class Turns(Case):
    def add_in_threads(self, store, count, pause=lambda: None):
        def add(tx):
            runs.append(None)
            number = int(tx.get("a"))
            pause()
            tx.put("a", str(number + 1))

        runs = []
        list(self.pool.map(lambda _: store.transact(add), range(count)))
        self.assertEqual(self.data[b"a"], b"%d" % (1 + count))
        return len(runs)

    def test_transactions_on_one_key_run_about_once_each(self):
        self.assertLessEqual(self.add_in_threads(self.connect(), 64), 64 + 32)

    def test_transactions_that_have_all_read_the_same_value_run_only_once_more(self):
        def meet_once():
            if not has_met.is_set():
                meet.wait(PATIENCE)
                has_met.set()

        meet, has_met = threading.Barrier(30), threading.Event()
        self.assertLessEqual(self.add_in_threads(self.connect(), 30, meet_once), 2 * 30 + 5)

    def test_a_transaction_that_has_had_a_conflict_is_not_overtaken(self):
        def loses_once(tx):
            if (found := tx.get("a")) == "1":
                store.put("a", "2")
            else:
                later.append(self.pool.submit(store.transact, read, timeout=10**6))
                has_begun.wait()
                tx.get("b")
            tx.put("a", found + "1")

        def read(tx):
            has_begun.set()
            return tx.get("a")

        store, later, has_begun = self.connect(), [], threading.Event()
        with mock.patch("cairn_client._turns._PATIENCE_SECONDS", 10**6):
            store.transact(loses_once)
            self.assertEqual(later[0].result(), "21")

    def commit_slowly(self, store):
        """Starts a change of "a", which the node applies when the returned event is set."""
        gate = threading.Event()
        self.stack.callback(gate.set)
        self.node.before["Txn"] = lambda txn, _: txn.checks[0].key == b"a" and gate.wait()
        self.pool.submit(store.transact, lambda tx: tx.put("a", tx.get("a") + "1"))
        until(lambda: self.node.calls["Txn"])
        return gate

    def test_only_the_transactions_on_a_busy_key_wait(self):
        store = self.connect()
        with mock.patch("cairn_client._turns._PATIENCE_SECONDS", 10**6):
            gate = self.commit_slowly(store)
            waiter = self.pool.submit(store.transact, lambda tx: tx.get("a"), timeout=10**6)
            store.transact(lambda tx: tx.put("b", tx.get("b") + "1"), timeout=10**6)
            gate.set()
            self.assertEqual(waiter.result(), "11")

    def test_a_transaction_that_does_not_end_delays_the_others_only_briefly(self):
        store = self.connect()
        self.commit_slowly(store)
        with mock.patch("cairn_client._turns._PATIENCE_SECONDS", 0.05):
            self.assertEqual(store.transact(lambda tx: tx.get("a")), "1")

    def test_a_transaction_gives_up_its_place_when_its_timeout_ends(self):
        store = self.connect()
        with mock.patch("cairn_client._turns._Queue.admit"):  # the turn never comes
            self.commit_slowly(store)
            with self.fails("TRANSACTION_CONFLICT"):
                store.transact(lambda tx: tx.put("c", tx.get("a")), timeout=0.3)
        self.assertNotIn(b"c", self.data)

    def test_readers_of_a_key_that_was_busy_run_side_by_side_again(self):
        def read(tx):
            started.append(None)
            tx.get("a")
            if next(numbers) >= 4:
                meet.wait(PATIENCE)

        store, meet, numbers, started = self.connect(), threading.Barrier(4), itertools.count(), []
        with mock.patch("cairn_client._turns._PATIENCE_SECONDS", 10**6):
            gate = self.commit_slowly(store)
            readers = [self.pool.submit(store.transact, read, timeout=10**6) for _ in range(8)]
            until(lambda: len(started) == 8)
            gate.set()
            for reader in readers:
                reader.result()


class Transactions(Case):
    def test_work_that_would_run_after_the_commit_is_an_error(self):
        async def coroutine(tx):
            tx.put("c", "1")

        def generator(tx):
            yield tx.put("c", "1")

        store = self.connect()
        for work in (
            lambda tx: coroutine(tx),
            lambda tx: generator(tx),
            lambda tx: map(tx.delete, ["a"]),
        ):
            self.assertRaises(TypeError, store.transact, work)
        self.assertEqual(list(store.transact(lambda tx: iter([tx.get("a")]))), ["1"])
        self.assertEqual(list(store.transact(lambda tx: (key for key in []))), [])

    def test_a_future_that_cannot_reach_the_transaction_is_only_a_result(self):
        later = Future()
        with cairn_client.connect(self.node.address, timeout=PATIENCE) as store:
            self.assertIs(store.transact(lambda _: later), later)

    def test_work_that_is_left_halfway_in_another_thread_is_an_error(self):
        has_begun, may_go_on = threading.Event(), threading.Event()

        def move(tx):
            tx.put("c", "1")
            has_begun.set()
            may_go_on.wait()
            tx.put("d", "1")

        def work(tx):
            job = self.pool.submit(move, tx)
            has_begun.wait()
            return job

        self.stack.callback(may_go_on.set)
        with cairn_client.connect(self.node.address, timeout=PATIENCE) as store:
            self.assertRaises(TypeError, store.transact, work)
        self.assertNotIn(b"c", self.data)

    def test_a_thread_that_would_go_on_after_the_commit_is_an_error(self):
        may_go_on, has_begun = threading.Event(), threading.Event()
        one_thread = self.stack.enter_context(ThreadPoolExecutor(1))
        one_thread.submit(may_go_on.wait)
        self.stack.callback(may_go_on.set)

        def credit(tx):
            has_begun.set()
            may_go_on.wait()
            with contextlib.suppress(RuntimeError):
                tx.put("d", "1")

        def fails(tx):
            raise ArithmeticError

        def failed_job(tx):
            job = self.pool.submit(fails, tx)
            job.exception()
            return [job]

        with cairn_client.connect(self.node.address, timeout=PATIENCE) as store:
            for rest in (
                lambda tx: self.pool.submit(credit, tx) and has_begun.wait(),
                lambda tx: one_thread.submit(credit, tx) and None,
                lambda tx: self.pool.submit(credit, tx),
                lambda tx: threading.Thread(target=credit, args=[tx]).start(),
                lambda tx: functools.partial(credit, tx),
                lambda tx: types.SimpleNamespace(rest=map(tx.delete, ["a"])),
                failed_job,
            ):
                with self.assertRaisesRegex(TypeError, "nothing was written"):
                    store.transact(lambda tx, rest=rest: tx.put("c", "1") or rest(tx))
        self.assertNotIn(b"c", self.data)

    def test_threads_that_the_function_has_joined_are_part_of_the_transaction(self):
        self.addCleanup(sys.setswitchinterval, sys.getswitchinterval())
        sys.setswitchinterval(1e-6)
        may_go_on = threading.Event()
        self.stack.callback(may_go_on.set)

        def work(tx):
            tx.put("c", "0")
            list(self.pool.map(lambda _: [tx.increment("c") for _ in range(500)], range(8)))
            self.pool.submit(may_go_on.wait)  # has nothing to do with the transaction
            return tx

        with cairn_client.connect(self.node.address, timeout=PATIENCE) as store:
            store.transact(work)
        self.assertEqual(self.data[b"c"], b"4000")

    @unittest.skipUnless(IS_ASYNCIO, "for the asyncio client")
    def test_a_task_that_would_go_on_after_the_commit_is_an_error(self):
        kept = []

        async def credit(account):
            await asyncio.Event().wait()
            account.tx.put("d", "1")

        def start(tx):
            kept.append(asyncio.create_task(credit(types.SimpleNamespace(tx=tx))))
            return kept[-1]

        async def pay(rest, tx):
            tx.put("c", await tx.get("a"))
            return rest(tx)

        def unrelated(tx):
            kept.append(asyncio.create_task(asyncio.Event().wait()))
            return tx

        async def run():
            async with cairn_client.aio.connect(self.node.address, timeout=PATIENCE) as store:
                for rest in (
                    start,
                    lambda tx: start(tx) and None,
                    lambda tx: asyncio.get_running_loop().call_later(600, tx.delete, "a") and None,
                ):
                    with self.assertRaisesRegex(TypeError, "nothing was written"):
                        await store.transact(functools.partial(pay, rest))
                self.assertNotIn(b"c", self.data)
            async with cairn_client.aio.connect(self.node.address, timeout=PATIENCE) as store:
                await store.transact(functools.partial(pay, unrelated))

        asyncio.run(run())
        self.assertIn(b"c", self.data)

    def test_a_generator_that_shares_the_state_of_the_function_is_not_its_work(self):
        state = {"prefix": "c"}
        keys = (f"{state['prefix']}{number}" for number in itertools.count())

        def work(tx):
            state["tx"] = tx
            tx.put(next(keys), "1")

        with cairn_client.connect(self.node.address, timeout=PATIENCE) as store:
            store.transact(work)
        self.assertIn(b"c0", self.data)

    @unittest.skipUnless(IS_ASYNCIO, "for the asyncio client")
    def test_of_the_coroutines_in_a_closure_only_one_that_never_runs_is_an_error(self):
        state, kept = {}, []

        async def unrelated():
            await state["ended"].wait()

        async def cancels(tx):
            state["tx"] = tx
            kept.append(asyncio.create_task(tx.get("a")))
            kept[-1].cancel()
            tx.put("c", "1")

        async def forgets(tx):
            kept.append(tx.get("a"))
            tx.put("d", "1")

        async def run():
            state["ended"] = asyncio.Event()
            kept.append(asyncio.create_task(unrelated()))
            async with cairn_client.aio.connect(self.node.address, timeout=PATIENCE) as store:
                await store.transact(cancels)
                with self.assertRaises(TypeError):
                    await store.transact(forgets)
            kept[-1].close()

        asyncio.run(run())
        self.assertEqual(self.data.keys(), {b"a", b"b", b"c"})

    def test_coroutines_that_have_not_run_are_an_error_wherever_they_are(self):
        kept = []

        async def restock(tx):
            tx.put("stock", "1")

        works = (
            lambda tx: (tx.put("order", "1"), {"rest": [restock(tx)]}),
            lambda tx: (tx.put("order", "1"), kept.append(restock(tx))),
            lambda tx: (tx.put("order", "1"), len([restock(tx)])),
            lambda tx: (tx.put("order", "1"), map(tx.delete, ["a"])),
        )

        async def with_asyncio():
            async with cairn_client.aio.connect(self.node.address, timeout=PATIENCE) as store:
                for work in (*works, lambda tx: tx.exists("a") and tx.put("order", "1")):
                    with self.assertRaises(TypeError):
                        await store.transact(work)
                self.assertNotIn(b"order", self.data)
                await (await store.transact(lambda tx: [tx.put("c", "1"), asyncio.sleep(0)]))[1]

        with self.assertWarnsRegex(RuntimeWarning, "restock' was never awaited") as warned:
            restock(None)
        self.assertEqual(warned.filename, __file__)
        if IS_ASYNCIO:
            asyncio.run(with_asyncio())
        else:
            for work in works:
                self.assertRaises(TypeError, self.connect().transact, work)
            self.assertNotIn(b"order", self.data)


@unittest.skipIf(IS_ASYNCIO, "for the blocking client")
class Blocking(Case):
    def run_program(self, code):
        command = [sys.executable, "-W", "ignore", "-c", code, self.node.address]
        ended = subprocess.run(
            command, check=False, timeout=PATIENCE, stderr=subprocess.PIPE, text=True
        )
        self.assertEqual(ended.returncode, 0, ended.stderr)
        return ended.stderr

    def test_a_transaction_passes_on_a_stop_iteration(self):
        self.assertRaises(StopIteration, self.connect().transact, lambda tx: next(iter([])))

    def test_a_generator_that_would_go_on_with_the_transaction_is_an_error(self):
        with self.assertRaises(TypeError):
            self.connect().transact(lambda tx: (tx.delete(key) for key in [tx.get("a")]))

    def test_put_all_works_while_the_interpreter_exits_and_starts_no_threads(self):
        store = self.connect()
        store.get("a")
        start = threading.Thread.start

        def refuse_ours(thread):
            if "cairn" in thread.name:
                raise RuntimeError("can't create new thread at interpreter shutdown")
            start(thread)

        with mock.patch.object(threading.Thread, "start", refuse_ours):
            store.put_all((str(number), "") for number in range(30))
        self.assertIn(b"29", self.data)

    def test_a_dropped_client_ends_its_threads(self):
        before = set(threading.enumerate())
        cairn_client.connect(self.node.address, timeout=PATIENCE).get("a")
        until(lambda: not any("cairn" in each.name for each in set(threading.enumerate()) - before))

    def test_a_child_can_call_once_its_parent_has_closed_its_clients(self):
        self.run_program("""if True:
            import asyncio, os, sys, cairn_client, cairn_client.aio

            def blocking():
                with cairn_client.connect(sys.argv[1], timeout=50) as store, store.watch():
                    assert next(store.scan()).value == store.get("a") == "1"
                    store.put_all(dict.fromkeys(map(str, range(40)), "1"), level="eventual")
                return store

            async def with_asyncio():
                async with cairn_client.aio.connect(sys.argv[1], timeout=50) as store:
                    async with store.watch():
                        assert all(await asyncio.gather(*map(store.get, "ab" * 20)))
                return store

            for use in (blocking, lambda: asyncio.run(with_asyncio())):
                closed = use()
                if os.fork() == 0:
                    use()
                    os._exit(0)
                assert os.wait()[1] == 0
        """)

    def test_children_inherit_no_epoll_instance_that_they_would_share(self):
        self.run_program("""if True:
            import glob, os, sys, cairn_client

            with cairn_client.connect(sys.argv[1], timeout=50) as store:
                store.get("a")
            if os.fork() == 0:
                files = map(os.path.realpath, glob.glob("/proc/self/fd/*"))
                os._exit(any("eventpoll" in file for file in files))
            assert os.wait()[1] == 0
        """)

    def test_an_asyncio_client_outlives_a_loop_that_is_closed_with_its_tasks_pending(self):
        self.node.hanging.add("Get")
        self.run_program("""if True:
            import asyncio, sys, unittest, cairn_client.aio

            store, kept = cairn_client.aio.connect(sys.argv[1], timeout=50), []
            for name in ("first", "second"):
                loop = asyncio.new_event_loop()
                kept.append(loop.run_until_complete(store.lock(name, ttl=3600)))
                kept.append(loop.run_until_complete(store.watch()))
                kept += [loop.create_task(store.get("a")) for _ in range(600)]  # they fill a queue
                loop.run_until_complete(asyncio.sleep(0))
                with unittest.TestCase().assertRaisesRegex(RuntimeError, "another event loop"):
                    asyncio.run(store.get("a"))
                loop.close()
            assert asyncio.run(store.exists("a"))
            asyncio.run(store.close())
        """)
        self.assertEqual(self.data.keys(), {b"a", b"b"})

    @unittest.skipUnless(importlib.util.find_spec("gevent"), "this Python has no gevent")
    def test_greenlets_run_while_others_wait_for_the_client(self):
        self.node.hanging.add("MultiGet")
        self.run_program("""if True:
            import sys, cairn_client
            store = cairn_client.connect(sys.argv[1], timeout=50)  # preloaded
            import gevent, gevent.monkey
            gevent.monkey.patch_all()

            with store, store.lock("lock"):
                assert next(store.scan()).value == "1"
                stuck = [gevent.spawn(lambda: store.multi_get(["a"])) for _ in range(30)]
                waiter = gevent.spawn(store.lock, "lock")
                readers = [gevent.spawn(next, store.watch()) for _ in range(20)]
                store.put("news", "1")  # in a pipeline, because many calls wait
                assert {each.get().value for each in readers} == {"1"}
                gevent.killall([waiter, *stuck])
        """)
        self.assertNotIn(b"lock", self.data)

    @unittest.skipUnless(importlib.util.find_spec("gevent"), "this Python has no gevent")
    def test_a_program_with_greenlets_exits_without_tracebacks(self):
        errors = self.run_program("""if True:
            import gevent.monkey
            gevent.monkey.patch_all()
            import sys, cairn_client

            with cairn_client.connect(sys.argv[1], timeout=50) as store:
                watch = store.watch()
        """)
        self.assertNotIn("Traceback", errors)


@unittest.skipIf(IS_ASYNCIO, "for the blocking client")
class ToThread(Case):
    new_loop = staticmethod(asyncio.new_event_loop)

    def setUp(self):
        super().setUp()
        self.store = self.connect()
        self.loop = self.stack.enter_context(contextlib.closing(self.new_loop()))
        self.take = functools.partial(self.store.lock, "lock", ttl=3600)

    def cancel_during_the_put(self, work):
        gate = threading.Event()
        self.node.before["Put"] = lambda *_: gate.wait()
        waiter = self.loop.create_task(asyncio.to_thread(work))
        self.loop.run_until_complete(soon(lambda: self.node.calls["Put"]))
        waiter.cancel()
        self.loop.run_until_complete(asyncio.wait([waiter]))
        gate.set()
        self.loop.run_until_complete(self.loop.shutdown_default_executor())

    def await_release(self):
        until(lambda: self.node.calls["Delete"] and b"lock" not in self.data)

    def assert_held(self):
        gc.collect()
        with self.fails("LOCK_BUSY"):
            self.store.lock("lock", wait=0.2)

    def test_cancelled_waits_leave_the_pool_to_the_holder(self):
        async def work():
            holder = await asyncio.to_thread(self.take)
            for take in (self.take, lambda: self.take()):
                self.node.calls["Put"].clear()
                waiter = asyncio.create_task(asyncio.to_thread(take))
                await soon(lambda: len(self.node.calls["Put"]) > 1)
                waiter.cancel()
                await asyncio.wait_for(
                    asyncio.gather(*map(asyncio.to_thread, [meet] * 2)), PATIENCE
                )
            await asyncio.to_thread(holder.release)

        meet = functools.partial(threading.Barrier(2).wait, PATIENCE)
        self.loop.set_default_executor(ThreadPoolExecutor(2))
        self.loop.run_until_complete(work())
        self.await_release()  # a cancelled put may still take the key, and then gives it back

    def test_a_lock_that_is_taken_after_the_cancellation_is_released(self):
        self.cancel_during_the_put(self.take)
        self.await_release()

    def test_a_lock_is_released_if_the_loop_is_busy_after_the_cancellation(self):
        async def work():
            waiter = asyncio.create_task(asyncio.to_thread(self.take))
            await soon(lambda: self.node.calls["Put"])
            waiter.cancel()
            gate.set()
            until(lambda: b"lock" in self.data or self.node.calls["Delete"])
            self.store.get("a")

        gate = threading.Event()
        self.node.before["Put"] = lambda *_: gate.wait()
        self.loop.run_until_complete(work())
        self.await_release()

    async def cancel_as_it_would_wake_up(self):
        pool, task = ThreadPoolExecutor(1), asyncio.current_task()
        gate = threading.Event()
        pool.submit(gate.wait)
        result = self.loop.run_in_executor(pool, self.take)
        gate.set()
        pool.shutdown()  # the result is now on its way to the loop
        self.loop.call_soon(task.cancel)
        with self.assertRaises(asyncio.CancelledError):
            await result
        self.assertFalse(result.cancelled())
        return result

    def test_a_lock_is_released_if_its_task_is_cancelled_as_it_would_wake_up(self):
        self.loop.run_until_complete(self.cancel_as_it_would_wake_up())
        self.await_release()

    def test_a_job_that_is_awaited_again_returns_a_lock_that_stays_held(self):
        async def work(is_late):
            self.node.calls["Put"].clear()
            holder = self.take()
            job = self.pool.submit(self.take)
            first = asyncio.wrap_future(job)
            await soon(lambda: len(self.node.calls["Put"]) > 1)
            first.cancel()
            if is_late:  # the wait has had time to notice the cancellation
                await soon(lambda: job.done() or len(self.node.calls["Put"]) > 12)
            holder.release()
            self.assertTrue((await asyncio.wrap_future(job)).held)

        for is_late in (False, True):
            with self.connect() as self.store:
                self.take = functools.partial(self.store.lock, "lock", ttl=3600)
                self.loop.run_until_complete(work(is_late))
                self.assert_held()

    def test_a_lock_that_goes_to_a_callback_of_the_job_stays_held(self):
        async def work():
            job = self.pool.submit(self.take)
            first = asyncio.wrap_future(job)
            job.add_done_callback(lambda done: tokens.append(done.result().token))
            del job
            first.cancel()
            await asyncio.sleep(0)
            gate.set()
            await soon(lambda: tokens)

        gate, tokens = threading.Event(), []
        self.node.before["Put"] = lambda *_: gate.wait()
        self.loop.run_until_complete(work())
        self.assert_held()

    def test_a_future_that_is_awaited_again_returns_a_lock_that_stays_held(self):
        async def work():
            return await (await self.cancel_as_it_would_wake_up())

        lock = self.loop.run_until_complete(work())
        self.assert_held()
        self.assertTrue(lock.held)

    def test_a_lock_that_a_cache_has_kept_stays_held_after_a_cancellation(self):
        self.store.get("a")
        take = functools.cache(self.take)
        self.cancel_during_the_put(take)
        self.assertTrue(take().held)
        self.assert_held()

    def test_a_lock_that_a_task_drops_stays_held(self):
        async def work():
            await asyncio.to_thread(self.take)

        self.loop.run_until_complete(work())
        self.loop.run_until_complete(self.loop.shutdown_default_executor())
        self.assert_held()

    def test_a_lock_that_a_pool_drops_stays_held(self):
        with ThreadPoolExecutor(1) as pool:
            pool.submit(self.take)
        self.assert_held()

    def test_a_lock_that_a_function_has_received_stays_held_after_a_cancellation(self):
        def work():
            lock = self.take()
            self.store.put("owner", str(lock.token))
            return lock

        self.cancel_during_the_put(work)
        self.assertIn(b"owner", self.data)
        self.assert_held()


@unittest.skipUnless(importlib.util.find_spec("uvloop"), "this Python has no uvloop")
class ToThreadWithUvloop(ToThread):
    def new_loop(self):
        return importlib.import_module("uvloop").new_event_loop()


@types.coroutine
def cancelled_at(step, work):
    """Cancels as the work suspends (even steps) or just as it would resume (odd steps)."""
    steps, thrown = work.__await__(), None
    for number in itertools.count(0, 2):
        try:
            awaited = steps.throw(thrown) if thrown else next(steps)
        except StopIteration:
            assert number <= step, "the cancellation was swallowed"
            return False
        except asyncio.CancelledError:
            return True
        if number == step:
            asyncio.current_task().cancel()
        try:
            yield awaited
            thrown = asyncio.CancelledError if number + 1 == step else None
        except asyncio.CancelledError:
            thrown = asyncio.CancelledError


@unittest.skipUnless(IS_ASYNCIO, "for the asyncio client")
class Cancellation(Case):
    def cancel_at_each_await(self, work):
        async def attempt(step):
            async with self.store:
                was_cancelled = await asyncio.create_task(cancel(step))
                await soon(lambda: not self.node.open_calls("Watch", "Scan"))
                while self.own_tasks() - {"cairn-connection"}:
                    await asyncio.sleep(0.01)
                self.assertFalse({b"lock", b"second"} & self.data.keys())
            self.assertEqual(self.own_tasks(), set())
            return was_cancelled

        async def cancel(step):
            return await cancelled_at(step, work(self.store))

        for step in itertools.count():
            self.store = self.new_store()
            if not asyncio.run(attempt(step)):
                break
        self.assertGreater(step, 1)
        self.assertFalse([each for each in threading.enumerate() if "cairn" in each.name])

    def new_store(self):
        return cairn_client.aio.connect(self.node.address, timeout=PATIENCE)

    @staticmethod
    def own_tasks():
        return {name for task in asyncio.all_tasks() if "cairn" in (name := task.get_name())}

    def test_a_lock(self):
        async def work(store):
            async with store.lock("lock", ttl=3600) as lock:
                await store.transact(lambda tx: tx.put("c", "1"), lock=lock)

        self.cancel_at_each_await(work)

    def test_two_locks(self):
        async def work(store):
            async with store.lock("lock", ttl=3600), store.lock("second", ttl=3600):
                pass

        self.cancel_at_each_await(work)

    def test_a_watch(self):
        async def work(store):
            async with store.watch() as watch:
                async for _ in watch:
                    break

        self.data[b"news"] = b"1"
        self.cancel_at_each_await(work)

    def test_a_scan(self):
        async def work(store):
            async for entry in store.scan():
                await store.get(entry.key)
                if entry.key == "b":
                    break

        self.cancel_at_each_await(work)

    def test_put_all(self):
        self.cancel_at_each_await(lambda store: store.put_all((str(n), "") for n in range(30)))

    def test_put_all_accounts_for_every_entry_when_all_other_tasks_are_cancelled(self):
        async def attempt(turns, spared=None):
            keys = [f"{turns}/{spared}/{number}" for number in range(31)]
            async with self.new_store() as store:
                await store.get("a")
                writing = asyncio.create_task(store.put_all(dict.fromkeys(keys, "")))
                for _ in range(turns):
                    await asyncio.sleep(0)
                for task in asyncio.all_tasks() - {writing, asyncio.current_task()}:
                    if task.get_name() != spared:
                        task.cancel()
                try:
                    await asyncio.wait_for(writing, PATIENCE)
                except cairn_client.PutAllError as error:
                    keys = [key for at, key in enumerate(keys) if at not in error.failures]
            self.assertEqual([key for key in keys if key.encode() not in self.data], [])

        def lose_the_first_attempt(request, context):
            if request.write_id.attempt == 1:
                refuse(context, "OVERLOADED", "UNKNOWN")

        self.node.before["Txn"] = lose_the_first_attempt
        for turns in range(5):
            asyncio.run(attempt(turns))
        asyncio.run(attempt(1, "cairn-connection"))  # its end would end the calls in flight

    def test_a_put_that_takes_the_lock_after_the_cancellation_is_undone(self):
        gate = threading.Event()
        self.node.before["Put"] = lambda *_: gate.wait()

        async def work():
            async with self.new_store() as store:
                waiter = asyncio.create_task(store.lock("lock", ttl=3600))
                await soon(lambda: self.node.calls["Put"])
                waiter.cancel()
                await asyncio.wait([waiter])
                gate.set()
                await soon(lambda: self.node.calls["Delete"] and b"lock" not in self.data)

        asyncio.run(work())

    def test_a_lock_that_a_running_task_does_not_keep_stays_held(self):
        async def work():
            async with cairn_client.aio.connect(self.node.address, timeout=PATIENCE) as store:
                await store.lock("leader", ttl=600)
                await asyncio.gather(store.lock("dropped", ttl=600))
                await soon(lambda: b"dropped" not in self.data)
                self.assertIn(b"leader", self.data)
            self.assertNotIn(b"leader", self.data)

        asyncio.run(work())

    def test_a_dropped_lock_is_released_and_a_client_outlives_its_loop(self):
        store = self.new_store()

        async def work():
            await asyncio.gather(store.lock("lock", ttl=3600))
            await soon(lambda: b"lock" not in self.data)

        asyncio.run(work())
        asyncio.run(work())

    def test_closing_releases_locks_after_all_tasks_were_cancelled(self):
        async def work():
            async with self.new_store() as store:
                held = await store.lock("held", ttl=3600)
                self.data[b"granted"] = b""

                def grant_without_an_answer(request, context):
                    self.data[b"granted"] = request.value
                    until(lambda: not context.is_active())
                    refuse(context, "STOPPED")

                self.node.before["Put"] = grant_without_an_answer
                waiter = asyncio.create_task(store.lock("granted", ttl=3600))
                await soon(lambda: self.data[b"granted"])
                others = asyncio.all_tasks() - {asyncio.current_task()}
                for task in others:
                    task.cancel()
                await asyncio.wait(others)
                self.assertTrue(waiter.cancelled() and held.lost.is_set())

        asyncio.run(work())
        self.assertEqual(self.data.keys(), {b"a", b"b"})

    def test_closing_fails_the_calls_in_flight_without_cancelling_their_tasks(self):
        self.node.hanging.add("Get")

        async def work():
            async with self.new_store() as store:
                calls = asyncio.gather(*(store.get("a") for _ in range(20)), return_exceptions=True)
                await soon(lambda: len(self.node.calls["Get"]) >= 20)
            self.assertEqual({error.reason for error in await calls}, {"CLIENT_CLOSED"})

        asyncio.run(work())


@unittest.skipUnless(IS_ASYNCIO, "for the asyncio client")
class ManyCalls(Case):
    """The node answers no put of "slow" until the test lets it."""

    WINDOW = 512

    def setUp(self):
        super().setUp()
        self.store = cairn_client.aio.connect(self.node.address, timeout=PATIENCE)
        self.gate = threading.Event()
        self.addCleanup(self.gate.set)
        self.sent, self.renewals = [], []
        self.node.before["Put"] = self.hold

    def hold(self, put, _):
        if put.condition.value:
            self.renewals.append(put)
        if put.key == b"slow":
            self.sent.append(put)
            self.gate.wait()

    async def fill(self, count):
        await self.store.put("a", "1")
        calls = [asyncio.create_task(self.store.put("slow", str(each))) for each in range(count)]
        await soon(lambda: len({put.value for put in self.sent}) >= self.WINDOW)
        return calls

    def test_calls_queue_but_not_those_of_a_lock_or_of_another_kind(self):
        async def work():
            async with self.store as store:
                calls = await self.fill(2 * self.WINDOW)
                while not self.renewals:  # a slow machine may lose a lock
                    async with store.lock("lock", ttl=1) as lock:
                        await soon(lambda: self.renewals or not lock.held)
                    self.data.pop(b"lock", None)
                self.assertTrue(await store.get("a") and await store.put("b", "", level="eventual"))
                with self.fails("DEADLINE_EXCEEDED"):
                    await store.put("slow", "", timeout=0.01)
                self.assertEqual(len({put.value for put in self.sent}), self.WINDOW)
                self.gate.set()
                self.assertTrue(all(await asyncio.gather(*calls)))

        asyncio.run(work())

    def test_cancelled_calls_leave_their_places(self):
        async def work():
            async with self.store:
                for _ in range(2):
                    self.sent.clear()
                    calls = await self.fill(2 * self.WINDOW)
                    for call in calls:
                        call.cancel()
                    await asyncio.wait(calls)

        asyncio.run(work())


unittest.main(warnings="ignore")
