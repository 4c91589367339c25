"""Reading MessagePack into plain values, by hand or with the package msgpack."""

import datetime
import importlib
import struct
from collections.abc import Callable
from typing import Any

from .errors import _Mismatch
from .packing import _EPOCH

_DEPTH_MAX = 128
_TOO_DEEP = f"expected at most {_DEPTH_MAX} levels, found more"

_NUMBER_LAYOUTS = {0xCA + index: struct.Struct(f">{layout}") for index, layout in enumerate("fdBHIQbhiq")}
_CONSTANTS = {0xC0: None, 0xC2: False, 0xC3: True} | {number & 0xFF: number for number in range(-32, 128)}

#: For each first byte, the family of the value and its size. A size of -N stands in the next N bytes.
_LEADS = [
    *[("constant", 0)] * 128,
    *[(family, size) for family, sizes in (("map", 16), ("list", 16), ("text", 32)) for size in range(sizes)],
    *[("constant", 0), ("none", 0), ("constant", 0), ("constant", 0)],
    *[(family, -width) for family in ("bytes", "extension") for width in (1, 2, 4)],
    *[("number", layout.size) for layout in _NUMBER_LAYOUTS.values()],
    *[("extension", size) for size in (1, 2, 4, 8, 16)],
    *[("text", -1), ("text", -2), ("text", -4), ("list", -2), ("list", -4), ("map", -2), ("map", -4)],
    *[("constant", 0)] * 32,
]


class _Wide(int):
    """An integer that was written in 64 bits. In a union it is a bigint, not a number."""


class _Broken:
    """Stands for a value that is refused. Whichever type meets it knows the place to report."""

    def __init__(self, problem: str) -> None:
        self.problem = problem


def _unpack(data: bytes) -> Any:
    try:
        (value,), end = _unpack_values(data, 0, 1, 0)
    except (IndexError, struct.error):
        value, end = None, len(data) + 1
    if end > len(data):
        raise _Mismatch("expected a whole value, found the end of the message")
    if end < len(data):
        raise _Mismatch(f"expected the message to end here, found {len(data) - end} more bytes")
    return value


def _unpack_values(data: bytes, at: int, count: int, depth: int) -> tuple[list[Any], int]:
    """So many values from an offset on, and the offset behind them. That may be beyond the end of the data."""
    # The types count the levels that they read. This bound is for those that are skipped, and for the stack.
    if depth > 2 * _DEPTH_MAX:
        raise _Mismatch(_TOO_DEEP)
    values: list[Any] = []
    value: Any
    for _ in range(count):
        lead = data[at]
        at += 1
        family, size = _LEADS[lead]
        if size < 0:
            start, at = at, at - size
            size = int.from_bytes(data[start:at])
        if family == "text":
            try:
                value = data[at : at + size].decode()
            except UnicodeDecodeError:
                value = _Broken("expected UTF-8, found other bytes")
            at += size
        elif family == "constant":
            value = _CONSTANTS[lead]
        elif family == "number":
            value, at = _NUMBER_LAYOUTS[lead].unpack_from(data, at)[0], at + size
            if lead == 0xCF or lead == 0xD3:
                value = _Wide(value)
        elif family == "map":
            parts, at = _unpack_values(data, at, 2 * size, depth + 1)
            each = iter(parts)
            value = _map_of([*zip(each, each)])
        elif family == "list":
            value, at = _unpack_values(data, at, size, depth + 1)
        elif family == "bytes":
            value, at = data[at : at + size], at + size
        elif family == "extension":
            value, at = _timestamp(data[at : at + size + 1], size), at + size + 1
        else:
            raise _Mismatch("expected a value, found the byte 0xc1")
        values.append(value)
    return values, at


def _map_of(pairs: list[tuple[Any, Any]]) -> Any:
    try:
        entries = dict(pairs)
    except TypeError:
        return _Broken("expected keys that a dict can have, found a list or a map")
    return entries if len(entries) == len(pairs) else _Broken("expected each key once, found one again")


def _timestamp(extension: bytes, size: int) -> Any:
    if len(extension) <= size:
        raise IndexError
    if extension[0] != 0xFF or size not in (4, 8, 12):
        return _Broken("expected Date, found an extension of another type or size")
    if size == 12:
        nanoseconds, seconds = struct.unpack_from(">Iq", extension, 1)
    else:
        nanoseconds, seconds = divmod(int.from_bytes(extension[1:]), 1 << 34)
    if nanoseconds > 999_999_999:
        return _Broken(f"expected less than a second, found {nanoseconds} ns")
    try:
        return _EPOCH + datetime.timedelta(seconds=seconds, microseconds=nanoseconds // 1000)
    except OverflowError:
        return _Broken(f"expected a date in the years 1 to 9999, which Python has, found {seconds} s from 1970")


def _load_msgpack() -> Callable[[bytes], Any] | None:
    """What `_unpack` does, but in C, and without `_Wide`. None unless the package is there and compiled."""
    try:
        unpackb = importlib.import_module("msgpack._cmsgpack").unpackb
    except ImportError:
        return None
    return lambda data: unpackb(data, object_pairs_hook=_map_of, strict_map_key=False, timestamp=3, ext_hook=_no_value)


def _no_value(code: int, data: bytes) -> None:
    raise ValueError(f"extension {code}")


_unpack_quickly = _load_msgpack()
