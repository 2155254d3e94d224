"""Tells whether a transaction's function has left work undone.

A coroutine, a lazy iterator or a waiting task does nothing until it runs, so the transaction cannot
count it. It is found by its reference to the transaction instead.
"""

import asyncio
import contextlib
import functools
import gc
import inspect
import itertools
import threading
import types
import warnings
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from concurrent.futures import Future
from contextvars import Context
from typing import Any

_CONTAINERS = (list, tuple, set, dict, deque)
_CALLABLES = (types.FunctionType, types.MethodType, functools.partial)
_CODE = (*_CALLABLES, types.CellType, types.FrameType)
_SHARED = (type, asyncio.AbstractEventLoop, Context, threading.local, types.TracebackType)
_MAX_OBJECTS = 10_000  # bounds the time of a search


class Operations:
    """The operations of one run of a transaction's function."""

    def __init__(self) -> None:
        self.has_ended = False
        self.mutex = threading.Lock()  # for the writes and the end; never held across a wait
        self._is_incomplete = False
        self._reading: list[None] = []  # a counter that needs no lock

    def require_open(self) -> None:
        if self.has_ended:
            self._is_incomplete = True
            raise RuntimeError("the transaction has ended: use it only inside its function")

    @contextlib.contextmanager
    def read(self) -> Iterator[None]:
        self._reading.append(None)
        try:
            self.require_open()
            yield
        except Exception:
            if self.has_ended:  # nobody has waited for it, and nobody has cancelled it
                self._is_incomplete = True
            raise
        finally:
            self._reading.pop()

    def end(self, result: object) -> None:
        """Notes what is unfinished in the result. Needed while the transaction is referred to."""
        with self.mutex:
            self.has_ended = True
        if (
            any(_is_open_future(each) for each, _ in _walk(result, _is_lazy, through_objects=False))
            or self in _needed_by(result, _is_lazy, through_objects=True)
            or self in _needed_by(result, lambda each: issubclass(type(each), _CALLABLES))
        ):
            self._is_incomplete = True

    def note_background(self, unfinished: list[object]) -> None:
        """Notes the tasks, timers, threads and jobs that can still reach the transaction."""
        if self in _needed_by(unfinished, lambda _: True):
            self._is_incomplete = True

    def note_forgotten(self, work: object) -> None:
        """Notes the coroutines that the function has put into its closure, and never started.

        The tasks and iterators there may be older than the transaction, and merely share its state.
        """
        if self in _needed_by(work, _is_unstarted):
            self._is_incomplete = True

    def require_complete(self) -> None:
        if self._reading or self._is_incomplete:
            raise TypeError(
                "the transaction's function has left work undone, so nothing was written: wait for"
                " each read, coroutine, task and thread inside it, and return a list, not a lazy"
                " iterator"
            )


class Handle:
    """A transaction as its function sees it, in either interface."""

    _operations: Operations


def _is_lazy(each: object) -> bool:
    return issubclass(type(each), (Awaitable, Iterator, AsyncIterator))


def _is_unstarted(each: object) -> bool:
    return type(each) is types.CoroutineType and inspect.getcoroutinestate(each) == "CORO_CREATED"


def _is_open_future(each: Any) -> bool:
    if not issubclass(type(each), (Future, asyncio.Future)):
        return False
    return not each.done() or (not each.cancelled() and each.exception() is not None)


def _needed_by(
    root: object, is_work: Callable[[object], bool], through_objects: bool = False
) -> Iterator[Operations]:
    """Yields the transactions that the pieces of work in `root` refer to."""
    for each, is_in_work in _walk(root, is_work, through_objects):
        if is_in_work and issubclass(type(each), Handle):
            yield vars(each)["_operations"]


def _walk(
    root: object, is_work: Callable[[object], bool], through_objects: bool
) -> Iterator[tuple[object, bool]]:
    """Yields what `root` refers to, nearest first, and whether the way led through work."""
    queue = deque([(root, False)])
    seen: set[tuple[int, bool]] = set()
    while queue:
        each, is_in_work = queue.popleft()
        yield each, is_in_work
        kind = type(each)  # unlike isinstance, this runs no code of a proxy
        is_piece = is_work(each)
        is_followed = is_piece or through_objects or issubclass(kind, _CONTAINERS + _CODE)
        if is_followed and not issubclass(kind, Handle) and _is_data(each):
            for part in itertools.islice(gc.get_referents(each), _MAX_OBJECTS - len(seen)):
                if (mark := (id(part), is_in_work or is_piece)) not in seen:
                    seen.add(mark)
                    queue.append((part, is_in_work or is_piece))


def _is_data(each: object) -> bool:
    """False for what leads to the whole program, and for the coroutines that run the search."""
    if type(each) is types.CoroutineType:
        return not each.cr_running
    return not (issubclass(type(each), _SHARED) or (type(each) is dict and "__spec__" in each))


def _on_dropped(warn: Callable[[object], None], coroutine: Any) -> None:
    for operations in _needed_by(coroutine, _is_lazy):
        operations._is_incomplete = True
    if coroutine.cr_origin:
        warn(coroutine)
    else:  # `warn` would blame this line, instead of the program's
        message = f"coroutine '{coroutine.__qualname__}' was never awaited"
        warnings.warn(message, RuntimeWarning, stacklevel=2, source=coroutine)


# A coroutine that is dropped without having run leaves no trace but the interpreter's call of this
# function, whatever the warning filters say. It still warns as before.
if _warn := vars(warnings).get("_warn_unawaited_coroutine"):
    vars(warnings)["_warn_unawaited_coroutine"] = functools.partial(_on_dropped, _warn)
