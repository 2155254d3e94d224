"""Reads any number of keys, in parts whose answers stay within the node's limits."""

from collections.abc import Callable, Iterable
from typing import Any

from . import _wire as wire
from ._calls import Calls, Limit
from ._errors import CairnError
from ._parallel import in_parallel
from ._runtime import Item

_PART_BYTES = 1 << 20
_KEY_BYTES = 100  # besides the key and the value
_PARTS_IN_FLIGHT = 4

# Turns a serialized MultiGetResponse for a number of keys into its values and its offsets.
Parser = Callable[[bytes, int], tuple[list[Item | None], Iterable[wire.Seen]]]


def with_versions(data: bytes, count: int) -> tuple[list[wire.Value | None], Iterable[wire.Seen]]:
    answer = wire.MultiGetResponse.FromString(data)
    return [each.value if each.HasField("value") else None for each in answer.values], answer.seen


def data_only(data: bytes, count: int) -> tuple[list[Any], Iterable[wire.Seen]]:
    """Creates no object for a value, which would cost more than the rest of the call.

    A value that is absent or empty has no place in the flat list, and needs the usual way.
    """
    flat = wire.FlatMultiGet.FromString(data)
    if len(found := flat.values.value.data) == count:
        return list(found[:]), flat.seen
    values = wire.MultiGetResponse.FromString(data).values
    return [
        each.value.data or (b"" if each.HasField("value") else None) for each in values
    ], flat.seen


async def multi_get(
    calls: Calls, keys: list[bytes], level: int, limit: Limit, parse: Parser[Item]
) -> list[Item | None]:
    """Sizes each part by the client's previous answer, so that a node rarely has to refuse one.

    The first part goes alone, because this call's values may differ from those of the last call.
    """
    values: list[Item | None] = [None] * len(keys)
    if not keys:
        return values
    limits = await calls.describe(limit())
    part_bytes = min(_PART_BYTES, limits.max_message_bytes // 4)
    key_bytes = max(map(len, keys)) + _KEY_BYTES
    errors: list[Exception] = []

    def cut(span: range) -> list[range]:
        fitting = part_bytes // (key_bytes + calls.value_bytes)
        size = max(1, min(fitting, limits.max_keys_per_request))
        return [span[at : at + size] for at in range(0, len(span), size)]

    async def fetch(part: range) -> None:
        if errors:
            return
        try:
            data = await calls.multi_get(keys[part.start : part.stop], level, limit())
            values[part.start : part.stop], offsets = parse(data, len(part))
            for seen in offsets:
                calls.nodes.offsets.on_range(seen, seen)
            calls.value_bytes = len(data) // len(part)
        except Exception as error:
            reason = error.reason if isinstance(error, CairnError) else None
            if reason not in ("ANSWER_TOO_LARGE", "TOO_MANY_KEYS") or len(part) == 1:
                errors.append(error)
                return
            if reason == "ANSWER_TOO_LARGE":
                calls.value_bytes = limits.max_message_bytes // len(part)
            unread.update((part[: len(part) // 2], part[len(part) // 2 :]))
        unread.remove(part)

    parts = cut(range(len(keys)))[:1]
    unread = {parts[0], range(parts[0].stop, len(keys))}
    while parts:
        await in_parallel(calls.nodes.runtime, "multi_get", _PARTS_IN_FLIGHT, parts, fetch)
        if errors:
            raise errors[0]
        parts = [part for span in unread for part in cut(span)]
        unread = set(parts)
    return values
