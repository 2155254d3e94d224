"""Single attempts of calls on one gRPC channel. Every failure leaves here as a CairnError."""

from __future__ import annotations

import math
import threading
from time import monotonic
from typing import Any, Generic, TypeVar

import grpc
from google.protobuf.message import Message

from . import _wire as wire
from ._errors import CairnError, Outcome
from ._pipeline import FIELDS, MAX_REQUEST_BYTES, Pipeline, trailers_of
from ._runtime import Mailbox, Messages, Runtime
from ._settings import Credentials

# A call is identified by the type of its response.
R = TypeVar("R", bound=Message)

_OPTIONS = (
    ("grpc.enable_retries", 0),
    ("grpc.enable_channelz", 0),
    ("grpc.enable_http_proxy", 0),  # a proxy for the web rarely reaches the nodes
    ("grpc.use_local_subchannel_pool", 1),  # a new channel must not inherit a hung connection
    ("grpc.max_receive_message_length", -1),  # the nodes have the limits
)
_PIPELINE_FROM_CALLS = 8  # at once; or in one period, if the runtime prefers streams
_CALLS_AT_PROXY = 100  # the usual limit for one HTTP/2 connection
_SILENT_AFTER_SECONDS = 0.9
_CODES = {code.value[0]: code.name for code in grpc.StatusCode}
_SERVICES = {"Describe": "Cluster", "Watch": "ChangeFeed"}
_REFUSED = {"UNAUTHENTICATED", "PERMISSION_DENIED", "UNIMPLEMENTED"}
_BROKEN = {"UNAVAILABLE", "CANCELLED", "INTERNAL", "UNKNOWN"}
# The standard health check, whose two messages have one field each.
_CHECK_PATH, _CHECK_SERVEZ, _NOT_SERVING = "/grpc.health.v1.Health/Check", b"\n\6servez", b"\10\2"


class Connection:
    """The channel to one node, and what is known about that node. Thread-safe."""

    is_broken = False  # takes no new calls
    is_suspect = False  # takes new calls until there is a better connection
    is_serving = True  # according to the last health check
    is_used = False  # since the last health check
    is_closed = False
    has_bounds = False  # for increments
    round_trip = 0.0

    def __init__(self, endpoint: str, credentials: Credentials, runtime: Runtime) -> None:
        self.endpoint = endpoint
        self.runtime = runtime
        self.limits = wire.Limits(max_message_bytes=4 << 20)
        self.streams: set[Stream[Any]] = set()
        self._credentials = credentials
        self._in_flight: list[None] = []  # a counter that needs no lock
        self._calls_in_period = 0
        self._mutex = threading.RLock()  # guards the pipelines; a signal handler may make a call
        self._pipeline: Pipeline | None = None  # takes new operations
        self._pipelines: list[Pipeline] = []
        self._unanswered_since = math.inf
        tls = credentials.ca and grpc.ssl_channel_credentials(
            credentials.ca, credentials.key, credentials.certificate
        )
        self._channel = runtime.channel(f"dns:///{endpoint}", tls, _OPTIONS)

    def is_idle(self) -> bool:
        return not (self.is_used or self._in_flight or self.streams)

    def is_full(self) -> bool:
        """Returns True if more streams would leave too little room for other calls."""
        limit = min(self.limits.max_calls_per_connection or _CALLS_AT_PROXY, _CALLS_AT_PROXY)
        return len(self.streams) >= limit * 3 / 4

    def is_silent(self) -> bool:
        return monotonic() > self._unanswered_since + _SILENT_AFTER_SECONDS

    async def check_health(self, timeout: float) -> None:
        """A node without this check, or one that does not answer, keeps its last state."""
        began = monotonic()
        self._unanswered_since = min(self._unanswered_since, began)
        try:
            metadata = self._credentials.metadata
            answer = await self._channel.call(_CHECK_PATH, _CHECK_SERVEZ, timeout, metadata)
            self.is_serving = answer != _NOT_SERVING
        except (grpc.RpcError, ValueError) as error:
            if self.translate(error).reason == "DEADLINE_EXCEEDED":
                self.is_suspect = True
                return
        self._unanswered_since = math.inf
        self.round_trip = monotonic() - began
        if not self.is_serving:
            self.is_suspect = True

    async def call(self, request: Message, response: type[R], timeout: float) -> R:
        return response.FromString(await self.call_unparsed(request, response, timeout))

    async def call_unparsed(self, request: Message, response: type[R], timeout: float) -> bytes:
        data = self._serialize(request)
        self._in_flight.append(None)
        try:
            field = FIELDS.get(response) if len(data) <= MAX_REQUEST_BYTES else None
            if field and (pipeline := self._pipeline_if_busy()):
                answer = await pipeline.call(field, data, timeout)
                if answer is not None and not answer.HasField("failure"):
                    found: bytes = getattr(answer, field)
                    return found
                if answer is not None:
                    failure = answer.failure
                    raise self._error(_CODES[failure.code], failure.message, trailers_of(failure))
            metadata = self._credentials.metadata
            return await self._channel.call(_path(response), data, timeout, metadata)
        except (grpc.RpcError, ValueError) as error:
            raise self.translate(error) from None
        finally:
            self._in_flight.pop()

    def _pipeline_if_busy(self) -> Pipeline | None:
        self._calls_in_period += 1
        calls = self._calls_in_period if self.runtime.prefers_streams else len(self._in_flight)
        if calls < _PIPELINE_FROM_CALLS:
            return None
        return self._pipeline or self._open_pipeline()

    def _open_pipeline(self) -> Pipeline | None:
        """Once in a period. If the stream ends early, the period's other calls travel alone."""
        with self._mutex:
            if self._pipeline is None and not self.is_closed:
                pipeline = self._pipeline = Pipeline(self.runtime)
                self._pipelines.append(pipeline)
                path, metadata = _path(wire.PipelineResponse), self._credentials.metadata
                pipeline.start(
                    lambda sent: self._channel.duplex(path, sent, metadata), self.translate
                )
            return self._pipeline

    def end_period(self) -> None:
        """Lets the pipeline drain, so that later calls open a new one. Called about once a second.

        A proxy that balances calls sends the health checks to other nodes than an old stream, so
        nothing else would move that stream away from a node that is cut off. A short life also
        keeps it within a proxy's timeouts, and lets a GOAWAY take effect.
        """
        with self._mutex:
            self._pipeline, self._calls_in_period = None, len(self._in_flight)
            pipelines = [each for each in self._pipelines if not each.has_ended]
            self._pipelines = pipelines.copy()
        for pipeline in pipelines:
            pipeline.retire()

    def stream(self, request: Message, response: type[R]) -> Stream[R]:
        data = self._serialize(request)
        stream = Stream(self, response)
        self.streams.add(stream)  # first, because other threads are looking for room too
        try:
            stream.start(
                self._channel.stream(_path(response), data, None, self._credentials.metadata)
            )
        except BaseException as error:
            stream.close()
            if isinstance(error, grpc.RpcError | ValueError):
                raise self.translate(error) from None
            raise
        return stream

    def _serialize(self, request: Message) -> bytes:
        data = request.SerializeToString()
        limit = self.limits.max_message_bytes
        if len(data) > limit:  # gRPC's own refusal would not tell the outcome
            raise CairnError(
                "VALUE_TOO_LARGE", f"The request has {len(data)} bytes; the limit is {limit}."
            )
        return data

    def translate(self, error: grpc.RpcError | ValueError) -> CairnError:
        if isinstance(error, ValueError):  # another thread has closed the channel or the stream
            return CairnError("UNREACHABLE", f"{self.endpoint}: {error}", "UNKNOWN")
        code = error.code().name
        trailers = dict(tuple(error.trailing_metadata() or ()))
        if code == "UNAVAILABLE" and "cairn-reason" not in trailers:
            self.is_broken = True
        return self._error(code, error.details(), trailers)

    def _error(self, code: str, message: str, trailers: dict[str, Any]) -> CairnError:
        if "cairn-reason" in trailers:
            reason = trailers["cairn-reason"]
        elif code in _REFUSED or code == "DEADLINE_EXCEEDED":
            reason = code
        else:
            reason = "UNREACHABLE" if code in _BROKEN else "UNRECOGNISED"
        if reason == "UNIMPLEMENTED":
            message = f"The call needs a newer Cairn node. {message}"
        outcome: Outcome = "NOT_APPLIED" if code in _REFUSED else "UNKNOWN"
        outcome = trailers.get("cairn-outcome", outcome)
        return CairnError(reason, f"{self.endpoint}: {message}", outcome)

    async def close(self) -> None:
        if not self.is_closed:
            self.is_closed = self.is_broken = True
            for stream in self.streams.copy():
                stream.close()
            with self._mutex:
                pipelines, self._pipelines = self._pipelines, []
            for pipeline in pipelines:
                pipeline.close()
            await self._channel.close()


def _path(response: type[Message]) -> str:
    call = response.__name__.removesuffix("Response")
    return f"/cairn.v1.{_SERVICES.get(call, 'Kv')}/{call}"


class Stream(Generic[R]):
    """A response stream. It reads a message ahead, because gRPC's reads have no timeout."""

    def __init__(self, connection: Connection, response: type[R]) -> None:
        self.response = response
        self._connection = connection
        self._messages: Messages | None = None
        self._inbox: Mailbox[R | CairnError | EOFError] = connection.runtime.mailbox()
        self._demand: Mailbox[bool] = connection.runtime.mailbox()

    def start(self, messages: Messages) -> None:
        self._messages = messages
        self._connection.runtime.spawn("stream", self._pump(messages))

    async def _pump(self, messages: Messages) -> None:
        end: CairnError | EOFError = CairnError("UNREACHABLE", "The stream was closed.")
        try:
            while (data := await messages.next()) is not None:
                self._inbox.put(self.response.FromString(data))
                if not await self._demand.get(math.inf):
                    return
            end = EOFError()
        except (grpc.RpcError, ValueError) as error:
            end = self._connection.translate(error)
        finally:
            self._inbox.put(end)
            self.close()

    async def read(self, timeout: float) -> R | None:
        """Returns the next message, or None after the timeout. Raises EOFError at the end."""
        item = await self._inbox.get(timeout)
        if isinstance(item, Exception):
            raise item
        if item is not None:
            self._demand.put(True)
        return item

    def timed_out(self) -> CairnError:
        return CairnError("DEADLINE_EXCEEDED", f"{self._connection.endpoint} does not answer.")

    def abandon(self) -> None:
        """Closes the stream by its next message. Takes no lock, so a finalizer may call it."""
        if messages := self._messages:
            messages.abandon()
        self._connection.streams.discard(self)
        self._connection.runtime.from_finalizer(lambda: self._demand.put(False))

    def close(self) -> None:
        self._connection.streams.discard(self)
        self._demand.put(False)
        messages, self._messages = self._messages, None
        if messages:
            messages.cancel()
