"""What the client's logic needs from threads or from asyncio.

The logic exists once, as coroutines that wait only through a Runtime. Under asyncio they suspend as
usual. With threads every wait blocks instead, so a coroutine runs to its end in one step.
"""

from collections.abc import Callable, Coroutine
from typing import Any, Protocol, TypeVar

JOIN_SECONDS = 1.0

Item = TypeVar("Item")
Work = Coroutine[Any, Any, None]
Metadata = tuple[tuple[str, str], ...]
# Returns the next message to send, or None after the last.
Requests = Callable[[], Coroutine[Any, Any, bytes | None]]


class Mailbox(Protocol[Item]):
    """A queue with one reader at a time."""

    def put(self, item: Item) -> None: ...

    async def get(self, timeout: float) -> Item | None:
        """Returns None after the timeout, which may be infinite. Cancellation loses no item."""


class Messages(Protocol):
    """The responses of a streaming call."""

    async def next(self) -> bytes | None: ...

    def cancel(self) -> None: ...

    def abandon(self) -> None:
        """Cancels the call, if a finalizer can safely do so."""


class Channel(Protocol):
    """A gRPC channel. Its calls raise grpc.RpcError, or ValueError once they are closed."""

    async def call(self, path: str, data: bytes, timeout: float, metadata: Metadata) -> bytes: ...

    def stream(
        self, path: str, data: bytes, timeout: float | None, metadata: Metadata
    ) -> Messages: ...

    def duplex(self, path: str, requests: Requests, metadata: Metadata) -> Messages:
        """Starts a call that streams both ways. Raises RuntimeError if no thread can start."""

    async def close(self) -> None: ...


class Runtime(Protocol):
    # True if a stream is cheaper than a call even for one request at a time.
    prefers_streams: bool

    def enter(self) -> object:
        """Returns the event loop, if any. Raises RuntimeError if the caller cannot use it."""

    def channel(self, target: str, tls: Any, options: Any) -> Channel: ...

    def mailbox(self) -> Mailbox[Any]: ...

    def spawn(self, name: str, work: Work) -> Callable[[], object]:
        """Runs the work in the background. Returns a function that cancels it, if that is possible.

        Raises RuntimeError if no thread can start, as while the interpreter exits.
        """

    async def finish(self, work: Work) -> None:
        """Awaits the work, which goes on if the caller is cancelled."""

    def from_finalizer(self, action: Callable[[], object]) -> None:
        """Runs an action that only fills mailboxes. A finalizer may call this, on any thread."""

    async def join(self) -> None:
        """Lets the background work of a closed client end."""
