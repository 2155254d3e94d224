"""Runs server/clients/tests/table.json, which explains its own words."""

import asyncio
import contextlib
import json
import os
import threading
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

from cairn_client import PutAllError
from interfaces import IS_ASYNCIO, _call
from support import P, connect, fails

TABLE = json.loads(Path(os.environ["TABLE"]).read_text())
FILL = [f"~{number}=" for number in range(5000)]
NO_PAIRS = {"NULL": None, "TEXT": "ab", "TRIPLE": (P, "1", "2"), "RECORD": {P: "a", "value": "1"}}
VALUES = {"NULL": None, "LARGE": bytes((1 << 20) + 1)}


def run_table(store):
    for part, play in (("bulk", bulk), ("transactions", transaction)):
        for row in TABLE[part]:
            store.clear(P)
            play(store, row)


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
