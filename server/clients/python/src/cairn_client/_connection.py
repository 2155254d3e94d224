"""Single attempts of calls on one gRPC channel. Every failure leaves here as a CairnError."""

from __future__ import annotations

import queue
import sys
import threading
from collections.abc import Iterator
from time import monotonic
from typing import Any, Generic, TypeVar

import grpc
from google.protobuf.message import Message

from . import _wire as wire
from ._batch import FIELDS, MAX_REQUEST_BYTES, Batch, trailers_of
from ._errors import CairnError, Outcome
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
_BATCH_FROM_CALLS = 8
_CODES = {code.value[0]: code.name for code in grpc.StatusCode}
_SERVICES = {"Describe": "Cluster", "Watch": "ChangeFeed"}
_REFUSED = {"UNAUTHENTICATED", "PERMISSION_DENIED", "UNIMPLEMENTED"}
_BROKEN = {"UNAVAILABLE", "CANCELLED", "INTERNAL", "UNKNOWN"}


class Connection:
    """The channel to one endpoint. Thread-safe."""

    def __init__(self, endpoint: str, credentials: Credentials) -> None:
        self.endpoint = endpoint
        self.max_message_bytes = 4 << 20
        self.streams: set[Stream[Any]] = set()
        self._credentials = credentials
        self._methods: dict[type[Message], Any] = {}
        self._in_flight: list[None] = []  # a counter that needs no lock
        self._batch = Batch(self._pipeline, 0, threading.Event())
        self._latency = 0.0  # of the newest answer in a batch
        if credentials.ca is None:
            self._channel = grpc.insecure_channel(f"dns:///{endpoint}", _OPTIONS)
        else:
            tls = grpc.ssl_channel_credentials(
                credentials.ca, credentials.key, credentials.certificate
            )
            self._channel = grpc.secure_channel(f"dns:///{endpoint}", tls, _OPTIONS)

    def call(self, request: Message, response: type[R], timeout: float) -> R:
        data = self._serialize(request)
        self._in_flight.append(None)
        try:
            busy = len(self._in_flight) >= _BATCH_FROM_CALLS
            if busy and response in FIELDS and len(data) <= MAX_REQUEST_BYTES:
                return response.FromString(self._call_in_batch(FIELDS[response], data, timeout))
            method = self._methods.get(response)
            if method is None:
                method = self._methods[response] = self._channel.unary_unary(_path(response))
            return response.FromString(method(data, timeout, self._credentials.metadata))
        except (grpc.RpcError, ValueError) as error:
            raise self.translate(error) from None
        finally:
            self._in_flight.pop()

    def _call_in_batch(self, field: str, data: bytes, timeout: float) -> bytes:
        batch, began = self._batch, monotonic()
        while (answer := batch.call(field, data, timeout)) is None:
            batch = self._batch = Batch(self._pipeline, self._latency, batch.done)
        if answer.HasField("failure"):
            failure = answer.failure
            raise self._error(_CODES[failure.code], failure.message, trailers_of(failure))
        self._latency = monotonic() - began
        return bytes(getattr(answer, field))

    def _pipeline(
        self, request: wire.PipelineRequest, timeout: float
    ) -> Iterator[wire.PipelineResponse]:
        metadata = (("cairn-forward", "on"), *(self._credentials.metadata or ()))
        try:
            method = self._channel.unary_stream(_path(wire.PipelineResponse))
            for data in method(request.SerializeToString(), timeout, metadata):
                yield wire.PipelineResponse.FromString(data)
        except (grpc.RpcError, ValueError) as error:
            raise self.translate(error) from None

    def stream(self, request: Message, response: type[R]) -> Stream[R]:
        data = self._serialize(request)
        try:
            method = self._channel.unary_stream(_path(response), None, response.FromString)
            return Stream(self, method(data, None, self._credentials.metadata))
        except (grpc.RpcError, ValueError) as error:
            raise self.translate(error) from None

    def _serialize(self, request: Message) -> bytes:
        data = request.SerializeToString()
        if len(data) > self.max_message_bytes:  # gRPC's own refusal would not tell the outcome
            raise CairnError(
                "VALUE_TOO_LARGE",
                f"The request has {len(data)} bytes; the limit is {self.max_message_bytes}.",
            )
        return data

    def translate(self, error: grpc.RpcError | ValueError) -> CairnError:
        if isinstance(error, ValueError):  # another thread has closed the channel
            return CairnError("UNREACHABLE", f"{self.endpoint}: {error}", "UNKNOWN")
        trailers = dict(error.trailing_metadata() or ())
        return self._error(error.code().name, error.details(), trailers)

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

    def close(self) -> None:
        for stream in self.streams.copy():
            stream.close()
        self._channel.close()


def _path(response: type[Message]) -> str:
    call = response.__name__.removesuffix("Response")
    return f"/cairn.v1.{_SERVICES.get(call, 'Kv')}/{call}"


class Stream(Generic[R]):
    """A response stream. A thread reads one message ahead, because gRPC's reads have no timeout."""

    def __init__(self, connection: Connection, call: Any) -> None:
        self._connection = connection
        self._call = call
        self._inbox: queue.SimpleQueue[R | CairnError | None] = queue.SimpleQueue()
        self._demand: queue.SimpleQueue[bool] = queue.SimpleQueue()
        connection.streams.add(self)
        threading.Thread(target=self._pump, name="cairn-stream", daemon=True).start()

    def _pump(self) -> None:
        try:
            for message in self._call:
                self._inbox.put(message)
                if not self._demand.get():
                    raise ValueError("The stream was closed.")
            self._inbox.put(None)
        except (grpc.RpcError, ValueError) as error:
            self._inbox.put(self._connection.translate(error))
        finally:
            self._call.cancel()
            self._connection.streams.discard(self)

    def read(self, timeout: float) -> R | None:
        """Returns the next message, or None at the end of the stream."""
        try:
            item = self._inbox.get(timeout=timeout)
        except queue.Empty:
            item = CairnError("DEADLINE_EXCEEDED", f"{self._connection.endpoint} does not answer.")
        if isinstance(item, CairnError):
            raise item
        self._demand.put(True)
        return item

    def abandon(self) -> None:
        """Closes the stream at its next message. Takes no lock, so a finalizer may call it."""
        self._demand.put(False)

    def close(self) -> None:
        self.abandon()
        if not sys.is_finalizing():  # a stopped daemon thread may hold the call's lock
            self._call.cancel()
