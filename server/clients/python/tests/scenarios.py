"""The scenarios of server/clients/tests/run.py, in Python."""

import contextlib
import os
import pickle
import socket
import sys
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from pathlib import Path
from unittest import mock

from cairn_client import CairnError, Increment, pack_tuple
from support import (
    ENDPOINTS,
    FILES,
    OPS,
    P,
    ask,
    connect,
    count_through,
    fails,
    names,
    parallel,
    repeated,
    secured,
    until,
)
from table import run_table

A, B, Z = P + "a", P + "b", P + "z"
store = connect()


def fill(letters, value="1"):
    for letter in letters:
        store.put(P + letter, value)


def security():
    with secured(**OPS) as ops:
        ops.put(A, "x" * (5 << 20))  # more than gRPC's default limit
        assert len(ops.get(A)) == 5 << 20
    with secured() as nobody, secured(tls_ca=FILES + "ops.crt", timeout=3) as distrustful:
        fails("UNAUTHENTICATED", lambda: nobody.put(A, "1"))
        fails("UNREACHABLE DEADLINE_EXCEEDED", lambda: distrustful.put(A, "1"))
    with connect(os.environ["UNCERTIFIED_ADDRESS"], tls_ca=FILES + "node.crt", timeout=3) as other:
        fails("UNREACHABLE DEADLINE_EXCEEDED", lambda: other.get(A))
    Path("token").write_text("revoked")
    with secured(token_file="token") as rotated:
        fails("UNAUTHENTICATED", lambda: rotated.get("site/a"))
        Path("token").write_text("secret")
        assert rotated.get("site/a") is None
    os.environ["CAIRN_CLIENT_TLS_CA"] = FILES + "node.crt"
    os.environ["CAIRN_CLIENT_TOKEN_FILE"] = FILES + "site.token"
    with secured(tls_ca=None) as site, site.watch("site/" + P) as watch:
        assert site.increment("site/" + P) == 1 and next(watch).value == "1"
        site.clear("site/" + P)
        fails("PERMISSION_DENIED", lambda: site.put(A, "1"))
        fails("PERMISSION_DENIED", site.watch)


def stale_offset():
    def overflow_retry_window(tx):
        for number in range(200):
            tx.put(f"{Z}{number}", "")

    # In turns, because the small window could not deduplicate a retry beside the others' writes.
    with store.lock("turn", ttl=300), secured(**OPS) as idle, secured(**OPS) as busy:
        for count in (1, 2, 3):
            assert idle.increment(B) == count
            # With a longer transaction than the window, even its own retry is in doubt.
            with contextlib.suppress(CairnError):
                busy.transact(overflow_retry_window)


def reads_and_writes():
    assert store.get(A) is None and store.get_entry(A) is None and not store.exists(A)
    version = store.put(A, "1")
    entry = store.get_entry(A)
    assert (entry.key, entry.value, entry.version, entry.ttl) == (A, "1", version, None)
    store.put(Z, "2", level="eventual")
    until(lambda: store.get(Z, level="eventual") == "2")
    assert store.delete(A) and store.delete(A) and not store.exists(A, level="session")
    assert [store.increment(B, delta) for delta in (0, 5, -5, -1)] == [0, 5, 0, -1]
    for endpoint in ENDPOINTS:
        with connect(endpoint) as one:
            for _ in range(5):
                assert str(one.increment(A)) == one.get(A, level="session")


def odd_data():
    texts = ["user/10", "user/11", "grüße 🪨", "\0", " \n", "\ufeffmark", "\ufffd", ""]
    for text in texts:
        store.put(P + text, text)
    assert [store.get(P + text) for text in texts] == texts
    raw = P.encode() + b"\xff\xff"
    store.put(raw, bytearray(range(256)))
    assert store.binary.get(raw) == bytes(range(256)) and store.binary.get(P) == b""
    assert list(store.binary.keys(raw)) == [raw]
    fails("NOT_TEXT", lambda: store.get(raw))
    assert store.increment(A, 2**63 - 1) == 2**63 - 1
    assert store.increment(B, -(2**63)) == -(2**63)
    fails("NOT_A_NUMBER", lambda: store.increment(A))
    parallel(32, lambda _: fails("KEY_EMPTY", lambda: store.get("")))  # in batches
    fails("KEY_EMPTY", lambda: store.put("", "1"))
    fails("KEY_TOO_LARGE", lambda: store.put("k" * 70_000, "1"))
    fails("VALUE_TOO_LARGE", lambda: store.put(A, bytes(2 << 20)))
    fails("VALUE_TOO_LARGE", lambda: store.put(A, bytes(5 << 20)))


def bad_arguments():
    store.put(A, "1")
    fails(TypeError, lambda: store.put(A, "2", ttl_millis=5))
    fails(TypeError, lambda: store.put(A, 2))
    fails(TypeError, lambda: store.put(A, "2", if_value=None))
    fails(TypeError, lambda: store.increment(A, 1.5))
    fails(TypeError, lambda: store.set_expiry(A, None))
    fails(TypeError, lambda: store.clear(None))
    fails(UnicodeEncodeError, lambda: store.put(A, "\ud800"))
    fails(ValueError, lambda: store.put(A, "2", ttl=0))
    fails(ValueError, lambda: store.put(A, "2", level="session"))
    fails(ValueError, lambda: store.put(A, "2", if_present=True, if_value="1"))
    fails(ValueError, lambda: store.increment(A, 2**63))
    fails(ValueError, lambda: store.try_increment(A, min=1, max=0))
    fails(TypeError, lambda: store.try_increment(A, max=1.5))
    fails(ValueError, lambda: store.scan(P, limit=-1))
    fails(TypeError, lambda: store.scan(P, after=1))
    fails(TypeError, lambda: store.scan(P, reverse="no"))
    fails(TypeError, lambda: store.put([P, 1], "2"))
    fails(TypeError, lambda: store.put(A, (P, 1)))
    fails(ValueError, lambda: store.transact(lambda tx: (tx.delete(A), tx.clear(""))))
    fails(ValueError, lambda: store.clear(()))
    fails(ValueError, lambda: store.clear(""))
    fails(ValueError, lambda: store.clear(start=A))
    fails(ValueError, lambda: store.clear(P, end=Z))
    fails(ValueError, lambda: store.lock(A))
    fails(ValueError, lambda: connect("http://" + ENDPOINTS[0]))
    fails(FileNotFoundError, lambda: connect(tls_ca="missing.crt"))
    assert store.get(A) == "1"


def many_keys():
    entries = {f"{P}{letter}{number}": str(number) for letter in "az" for number in range(1100)}
    store.put_all(entries, ttl=3600)
    for level in ("strong", "session"):
        assert store.multi_get([*entries, B], level=level) == [*entries.values(), None]
    assert store.get_entry(Z + "7").ttl and store.multi_get([]) == []
    store.put_all([(A, "1"), (Z, "2"), (A, "3")], level="eventual")
    until(lambda: store.binary.multi_get([A, Z, A]) == [b"3", b"2", b"3"])
    large = {f"{B}{number}": "x" * 900_000 for number in range(5)}  # more than one response
    store.put_all(large)
    assert store.multi_get(large) == list(large.values())
    paged = store.scan(P, after=A + "998", limit=5)  # too much for a page
    assert [each.key for each in paged] == [A + "999", *large][:5]
    store.put_all([[A, "4"], iter((Z, "5"))])
    for entries in ("", b"", (A, "1"), [{A, "1"}], [b"ab"]):
        fails(TypeError, lambda entries=entries: store.put_all(entries))
    fails(TypeError, lambda: store.multi_get(A))

    def work(tx):
        tx.increment(A)
        tx.put(B, "own")
        found = tx.multi_get([A, B, Z])
        store.put(Z, "6", if_value="5")  # a conflict
        return found

    assert store.transact(work) == ["5", "own", "6"]


def table():
    run_table(store)


def conditions():
    assert store.put(A, "1", if_present=True) is None
    version = store.put(A, "", if_absent=True)
    assert store.put(A, "2", if_absent=True) is None and store.put(A, "2", if_version=2**62) is None
    newer = store.put(A, "2", if_value="")
    assert newer > version and store.put(A, "3", if_value="") is None
    assert not store.delete(A, if_version=version) and store.delete(A, if_version=newer)
    assert not store.delete(A, if_present=True)

    assert not store.try_increment(B, min=2, ttl=3600) and not store.exists(B)
    tries = parallel(40, lambda _: store.try_increment(B, max=10, ttl=3600))
    assert sorted(each.value for each in tries if each.applied) == list(range(1, 11))
    assert all(3000 < each.ttl < 3700 and (each or each.value == 10) for each in tries)
    assert store.try_increment(B, -10, min=0, max=0) and not store.try_increment(B, -1, min=0)
    assert store.try_increment(A, -1) == Increment(True, -1, None)


def expiry():
    store.put(A, "1", ttl=timedelta(hours=1))
    store.put(A, "2", keep_expiry=True)
    store.increment(A, ttl=1)
    assert 3000 < store.get_entry(A).ttl < 3700
    assert store.remove_expiry(A) and store.get_entry(A).ttl is None
    assert not store.set_expiry(A, 1, if_value="0") and not store.set_expiry(B, 1)
    assert store.set_expiry(A, 0.0001, if_value="3")
    store.increment(B, ttl=0.01)
    until(lambda: not list(store.keys(P)))


def scans():
    fill("abnz")
    for level in ("strong", "session"):
        assert names(entry.key for entry in store.scan(P, level=level)) == "abnz"
    assert repeated(lambda: names(store.keys(P, level="one_moment"))) == "abnz"
    assert names(store.keys(P, reverse=True, limit=3)) == "znb"
    assert names(store.keys(start=B, end=Z)) == "bn"
    assert names(store.keys(P, limit=0)) == names(store.keys(start=A, end=A)) == ""
    assert next(store.scan(P)).value == "1"
    assert repeated(lambda: names(store.keys(P, after=B, level="one_moment"))) == "nz"
    assert names(store.keys(P, after=None, limit=1)) == "a"

    scores = [(P, "score", points) for points in (-1, 9, 10, 255)]
    with store.watch((P,)) as watch:
        store.put_all(dict.fromkeys(scores, "ada"))
        assert next(watch).key in scores and store.get_entry(scores[3]).key == scores[3]
        best = store.scan((P, "score"), reverse=True, after=scores[3], limit=2)
        assert [(each.key[2], each.value) for each in best] == [(10, "ada"), (9, "ada")]
        pairs = store.binary.transact(lambda tx: tx.scan(start=scores[1], end=scores[2]))
        assert pairs == [(scores[1], b"ada")]
        store.clear((P, "score"))
        cleared = next(change for change in watch if change.type == "range_delete")
        assert cleared.key == (P, "score") and cleared.affects(scores[0])
    store.put(pack_tuple((P,)) + b"text", "")
    fails("NOT_A_TUPLE", lambda: list(store.keys((P,))))


def clear():
    fill("abnyz")
    store.clear(start=B, end=P + "y")
    assert names(store.keys(P, level="session")) == "ayz"
    store.clear(A)
    repeated(lambda: store.clear(Z, level="eventual"))
    until(lambda: names(store.keys(P)) == "y")
    ask("meet")
    store.put(b"\0", "")
    store.clear_all()
    ask("meet")
    assert not list(store.keys())


def transactions():
    def own_writes(tx):
        tx.put(A, "5", ttl=3600)
        tx.increment(A, 2)
        tx.delete(B)
        tx.increment(Z)
        tx.increment(Z)
        assert (tx.get(A), tx.exists(B), tx.get(Z)) == ("7", False, "3")
        return tx

    def raises_on_stale_read(tx):
        if tx.get(A) == "7":
            store.put(A, "8")
            raise LookupError(tx.get(Z))
        tx.put(B, "never")
        tx.clear(Z)
        raise ArithmeticError

    fill("bz")
    ended = store.transact(own_writes)
    fails(RuntimeError, lambda: ended.put(A, "late"))
    assert store.get_entry(A).ttl
    fails(ArithmeticError, lambda: store.transact(raises_on_stale_read))
    assert store.transact(lambda tx: tx.scan(P)) == [(A, "8"), (Z, "3")]


def transaction_scans():
    def scan_beside(intruder, **options):
        """The intruder is written in every run, so a false conflict would never end."""

        def work(tx):
            tx.delete(B)
            tx.put(P + "c", "own")
            tx.scan(P, limit=1)
            found = names(key for key, _ in tx.scan(P, **options))
            if intruder not in found:
                fill(intruder)
            return found

        store.clear(P)
        fill("bnx")
        return store.transact(work)

    assert scan_beside("o", limit=2) == "cn"
    assert scan_beside("d", limit=2) == "cd"
    assert scan_beside("z", limit=9) == "cnxz"
    assert scan_beside("o", limit=1, reverse=True) == "x"
    assert scan_beside("z", limit=1, reverse=True) == "z"

    longest = A.ljust(64 << 10, "x")
    store.put(longest, "1")
    assert store.get(longest, level="session") == "1"
    assert store.transact(lambda tx: tx.scan(P, after=longest, limit=1))[0][0] == P + "c"
    # A node accepts only 16 ranges.
    assert store.transact(lambda tx: [tx.scan(P, limit=1) for _ in range(17)])[0][0][0] == longest


def contention():
    def move(tx):
        tx.put(A, str(int(tx.get(A) or 0) - 1))
        tx.put(Z, str(int(tx.get(Z) or 0) + 1))

    parallel(8, lambda _: store.transact(move))
    assert (store.get(A), store.get(Z)) == ("-8", "8")

    def take_job(tx):
        runs.append(None)
        [(key, _)] = tx.scan(B, limit=1)
        tx.delete(key)
        return key

    jobs, runs = {f"{B}{number}": "" for number in range(48)}, []
    store.put_all(jobs)
    assert set(parallel(len(jobs), lambda _: store.transact(take_job))) == jobs.keys()
    assert len(runs) <= 3 * len(jobs), len(runs)


def watches():
    def has_snapshot():  # until the replica has applied the put, it comes as a change
        with store.watch(A, snapshot=True) as watch:
            first = next(change for change in watch if change.version == version)
            assert (first.key, first.value) == (A, "") and watch.poll(0.01) is None
            return first.type == "entry"

    version = store.put(A, "")
    until(has_snapshot)
    with store.watch(start=P, end=P + "m") as watch:
        store.transact(lambda tx: (tx.delete(A), tx.put(B, "1", ttl=0.01)))
        until(lambda: next(watch).type == "delete")
        assert store.get(A, level="session") is None
        cursor = watch.cursor
    with store.watch(start=P, end=P + "m", cursor=cursor) as watch:
        of_b = (change for change in watch if change.key == B)
        assert [next(of_b).type, next(of_b).type] == ["put", "expired"]
        store.clear(A)
        change = next(watch)
        assert change.type == "range_delete" and change.affects(A + "1") and not change.affects(B)
        assert not list(store.keys(P, level="session"))
    fails("INVALID_CURSOR", lambda: store.watch(P, cursor=b"nonsense"))


def locks():
    with store.lock(A, ttl=300) as first:
        busy = fails("LOCK_BUSY", lambda: store.lock(A, wait=0.1))
        assert f"held by process {os.getpid()} on {socket.gethostname()} since " in busy.message
        assert f"{A}:{os.getpid()};" in ask("list_locks_in_java")
        store.transact(lambda tx: tx.put(Z, "1"), lock=first)
    assert not first.held and not first.lost.is_set() and not store.exists(A)

    def is_renewed():  # a slow machine may lose the lock instead
        with store.lock(A, ttl=2) as lock, store.watch(A) as watch:
            assert lock.token > first.token
            renewals = 0
            while lock.held and renewals < 4:
                renewals += watch.poll(0.1) is not None
            held = lock.held
            store.delete(A)
            lock.lost.wait()
            return held

    until(is_renewed)


def shared_with_java():
    ask("lock_in_java")
    busy = fails("LOCK_BUSY", lambda: store.lock("shared/lock", wait=0))
    assert f" on {socket.gethostname()} since " in busy.message
    ask("unlock_in_java")
    for _ in range(5):
        with store.lock("shared/lock", ttl=300):
            store.put("shared/count", str(int(store.get("shared/count")) + 1))
    assert 100 + 5 * int(ask("meet")) == store.increment("shared/count", 0)


def paused_holder():
    with store.lock(P + "lock", ttl=2) as lock:
        ask("take_locks_from_paused_holders")
        assert not lock.held and lock.lost.wait() and int(store.get(P + "token")) > lock.token
        fails("LOCK_LOST", lambda: store.transact(lambda tx: tx.put(Z, "1"), lock=lock))
    assert not store.exists(Z)


def lost_response():
    proxy = os.environ["LOSSY_PROXY"]
    with connect([proxy, ENDPOINTS[1]]) as lossy:
        lossy.transact(lambda tx: (tx.increment(Z), tx.put(A, "lose-the-response")))
    assert store.get(Z) == "1"
    with ThreadPoolExecutor() as pool, connect(proxy) as lossy:
        put = pool.submit(lossy.put, B, "lose-the-response")
        until(lambda: store.exists(B))
    fails("CLIENT_CLOSED", put.result, "UNKNOWN")


def unreachable():
    closed = os.environ["CLOSED_PORT"]
    with connect(closed, timeout=0.3) as alone, connect([closed, *ENDPOINTS]) as several:
        fails("UNREACHABLE DEADLINE_EXCEEDED", lambda: alone.increment(A))
        fails("UNREACHABLE DEADLINE_EXCEEDED", alone.watch)
        assert several.increment(A) == 1


def overload():
    def refusal(key):
        try:
            hasty.get(key)
        except CairnError as error:
            return error.message
        return "served"

    with connect(os.environ["OVERLOADED_NODE"]) as patient:
        for number in range(8):  # retries that succeed cost nothing
            assert patient.get(f"{P}burst{number}") is None
    with connect(os.environ["OVERLOADED_NODE"], timeout=1) as hasty:
        parallel(6, lambda number: refusal(f"{P}first{number}"))
        keys = (f"{P}later{number}" for number in range(20))
        assert any(refusal(key).endswith("Attempt 1.") for key in keys)
        # At an overloaded node an attempt waits longer, but leaves time for a failover.
        assert any(refusal(f"{P}whole{number}") == "served" for number in range(20))


def runtime():
    """Threads and forks."""

    def in_child(work):
        if (child := os.fork()) == 0:
            work()
            store.close()
            os._exit(0)
        assert os.waitpid(child, 0)[1] == 0

    for _ in range(2):
        in_child(lambda: store.increment(A))
    assert sorted(parallel(200, lambda _: store.increment(A))) == list(range(3, 203))
    assert pickle.loads(pickle.dumps(CairnError("STOPPED", "", "UNKNOWN"))).outcome == "UNKNOWN"
    with store.lock(B, ttl=300):
        # A real fork could hang in gRPC's own fork handlers, before the client has a say.
        with mock.patch("os.getpid", return_value=-1):
            fails(RuntimeError, lambda: store.get(A))
            store.close()
        assert store.exists(B)


def close():
    with ThreadPoolExecutor() as pool, connect() as other:
        lock = other.lock(A, ttl=300)
        changes = pool.submit(list, other.watch(Z))
        store.lock(B, ttl=300)
        waiter = pool.submit(other.lock, B)
        unfinished = other.scan(P)
        next(unfinished)
    assert changes.exception() is None and waiter.exception().reason == "CLIENT_CLOSED"
    assert lock.lost.is_set() and not store.exists(A)
    fails("CLIENT_CLOSED", lambda: other.get(A))
    other.close()


def hung_node():
    ask("lead_on_first_node")
    count_through(store, "pause_first_node")
    with connect() as late:
        assert late.increment(A) == 1


def cut_off_behind_balancer():
    ask("balance_to_first_node")
    with connect(os.environ["BALANCER"]) as busy, connect(os.environ["BALANCER"]) as idle:
        watch = idle.watch(A)
        count_through(busy, "cut_off_first_node")
        busy.put(A, "1")
        assert next(watch).value == "1"


def killed_leader():
    letters = "abcdefghijklmnopqrstuvwx"
    fill(letters, bytes(300_000))
    ask("lead_on_first_node")
    with connect() as reader, store.lock("locks/" + P, ttl=600) as lock:
        scan = reader.scan(P, limit=23)  # its first page is too large, so it takes a stream
        assert next(scan).key == A
        count_through(store, "split_counters", "kill_first_node")
        assert names(entry.key for entry in scan) == letters[1:23] and lock.held


with store:
    globals()[sys.argv[1]]()
