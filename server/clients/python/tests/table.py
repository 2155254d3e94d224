"""Runs server/clients/tests/table.json, which explains its own words."""

import asyncio
import contextlib
import json
import os
import threading
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

from cairn_client import PutAllError, pack_tuple, unpack_tuple
from interfaces import IS_ASYNCIO, _call
from support import P, connect, fails

TABLE = json.loads(Path(os.environ["TABLE"]).read_text())
TUPLES = json.loads(Path(os.environ["TABLE"]).with_name("tuples.json").read_text("utf-8"))
FILL = [f"~{number}=" for number in range(5000)]
NO_PAIRS = {"NULL": None, "TEXT": "ab", "TRIPLE": (P, "1", "2"), "RECORD": {P: "a", "value": "1"}}
VALUES = {"NULL": None, "LARGE": bytes((1 << 20) + 1)}


def run_table(store):
    for part, play in (("bulk", bulk), ("transactions", transaction), ("scans", scan)):
        for row in TABLE[part]:
            store.clear(P)
            play(store, row)
    tuples(store)


def tuples(store):
    def part(described):
        [(kind, text)] = described.items()
        return {"text": str, "bytes": bytes.fromhex, "int": int}[kind](text)

    ordered = [tuple(map(part, row["parts"])) for row in TUPLES["tuples"]]
    for parts, row in zip(ordered, TUPLES["tuples"], strict=True):
        assert pack_tuple(parts).hex() == row["packed"], row
        assert unpack_tuple(bytes.fromhex(row["packed"])) == parts, row
    for row in TUPLES["notTuples"]:
        fails(ValueError, lambda row=row: unpack_tuple(bytes.fromhex(row["packed"])))
    for bad in [*map(part, TUPLES["notParts"]), None, 1.5, True, ("a",), ["a"]]:
        assert ending(lambda bad=bad: store.put((P, bad), ""))[0] == "refused", bad
    store.put_all(((P, *parts), "") for parts in reversed(ordered))
    for prefix in ordered:
        expected = [(P, *parts) for parts in ordered if parts[: len(prefix)] == prefix]
        assert list(store.keys((P, *prefix), limit=1000)) == expected, prefix


def stored(store):
    entries = store.scan(start=P, end=P + "~")  # without those of FILL
    return " ".join(f"{entry.key.removeprefix(P)}={entry.value}" for entry in entries)


def ending(call):
    """Returns the table's word for it, and the error."""
    try:
        call()
    except PutAllError as error:
        return " ".join(f"{at}:{why.reason}" for at, why in sorted(error.failures.items())), error
    except (TypeError, ValueError):
        return "refused", None
    except ArithmeticError:
        return "thrown", None
    return "done", None


def bulk(store, row):
    words = [
        each for word in row["entries"].split() for each in (FILL if word == "FILL" else [word])
    ]
    ends, error = ending(lambda: put_all(words, "reuses" in row))
    if "ends" in row:
        assert (found := (ends, stored(store))) == (row["ends"], row["stored"]), (row, found)
    if "repeated" in row:
        positions = [*sorted(error.failures), *range(error.entries_read, len(words))]
        put_all([words[at].replace("LARGE", "fixed") for at in positions], False)
        assert stored(store) == row["repeated"], row
    if "FILL" in row["entries"]:
        assert None not in store.multi_get(P + word[:-1] for word in FILL), row


def put_all(words, reuses):
    def entries():
        buffer = bytearray()
        for word in words:
            key, _, value = word.partition("=")
            if word == "THROW":
                raise ArithmeticError
            if value == "CLOSE" and IS_ASYNCIO:  # this runs in the loop, and cannot await
                closing.append(asyncio.create_task(own.inner.close()))
            elif value == "CLOSE":
                own.close()
            buffer[:] = value.encode()
            pair = (key and P + key, buffer if reuses else VALUES.get(value, value))
            yield NO_PAIRS.get(word, pair)

    closing = []
    with connect() as own:
        own.put_all(entries())


def scan(store, row):
    def work(tx):
        for step in row.get("own", "").split():
            write, _, key = step.partition(":")
            getattr(tx, write)(P + key, *["2"] * (write == "put"))
        pairs = tx.scan(**options)
        assert tx.multi_get(keys) == [tx.get(key) for key in keys]
        return pairs, {key: value for key in keys if (value := tx.get(key))}

    keys = [P + key for key in ("a", "b1", "b2", "b3", "n", "z")]
    store.put_all(dict.fromkeys(keys, "1"))
    options = {name: P + row[name] for name in ("prefix", "start", "end", "after") if name in row}
    options |= {name: row[name] for name in ("limit", "reverse") if name in row}
    expected = [P + key for key in row["found"].split()]
    pairs, seen = store.transact(work)
    assert pairs == [(key, store.get(key)) for key in expected], (row, pairs)
    assert [seen.get(key) for key in keys] == store.multi_get(keys), (row, seen)
    if "own" in row:
        assert stored(store) == row["stored"], row
        return
    for each in (options, {"limit": 1000} | options):  # as a stream, and in pages
        assert [entry.key for entry in store.scan(**each)] == expected, row
        assert list(store.keys(**each)) == expected, row


def transaction(store, row):
    runs, steps = [], row["steps"].split()
    if IS_ASYNCIO:
        ends, _ = ending(lambda: _call(with_asyncio, store.inner, steps, runs))
    else:
        ends, _ = ending(lambda: with_threads(store, steps, runs))
    assert (found := (ends, stored(store))) == (row["ends"], row["stored"]), (row, found)
    fails(RuntimeError, lambda: runs[0].put(P + "late", ""))


def common_step(step, tx, read):
    """Runs a step that needs no waiting, and returns its result."""
    if step == "put":
        return tx.put(P + "order", "1")
    if step == "pairs":
        return zip(read, read, strict=True)
    if step == "work":
        return (tx.put(P + key, "1") for key in ["stock"])
    assert step == "throw", step
    raise ArithmeticError


def with_threads(store, steps, runs):
    is_reading, may_go_on = threading.Event(), threading.Event()

    def held_keys():
        is_reading.set()
        may_go_on.wait()
        yield P + "stock"

    def work(tx):
        runs.append(tx)
        read, result = [], None
        for step in steps:
            if step in ("get", "getNone"):
                read += [tx.get(P + key) for key in ["order"] if step == "get"]
            elif step == "start":
                started = pool.submit(
                    lambda: tx.put(P + "stock", tx.multi_get(held_keys())[0] or "1")
                )
                is_reading.wait()
            elif step == "join":
                may_go_on.set()
                started.result()
            else:
                result = Future() if step == "later" else common_step(step, tx, read)
        return result

    with ThreadPoolExecutor() as pool, contextlib.ExitStack() as stack:
        stack.callback(may_go_on.set)
        store.transact(work)


async def with_asyncio(store, steps, runs):
    async def restock(tx):
        tx.put(P + "stock", await tx.get(P + "stock") or "1")

    async def work(tx):
        runs.append(tx)
        read, result = [], None
        for step in steps:
            if step in ("get", "getNone"):
                read += [await tx.get(P + key) for key in ["order"] if step == "get"]
            elif step == "start":
                started = asyncio.create_task(restock(tx))
                started.add_done_callback(lambda task: task.cancelled() or task.exception())
            elif step == "join":
                await started
            else:
                result = asyncio.Future() if step == "later" else common_step(step, tx, read)
        return result

    await store.transact(work)
