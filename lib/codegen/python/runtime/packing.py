"""Writing MessagePack, in the shortest form that the protocol allows."""

import datetime
import struct

from .errors import _Mismatch

_EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)
_NIL = 0xC0

_lead_and_16 = struct.Struct(">BH").pack
_lead_and_32 = struct.Struct(">BI").pack
_lead_and_64 = struct.Struct(">BQ").pack
_lead_and_double = struct.Struct(">Bd").pack


def _pack_list_header(out: bytearray, count: int) -> None:
    if count < 16:
        out.append(0x90 | count)
    else:
        out += _lead_and_16(0xDC, count) if count < 1 << 16 else _lead_and_32(0xDD, count)


def _pack_map_header(out: bytearray, count: int) -> None:
    if count < 16:
        out.append(0x80 | count)
    else:
        out += _lead_and_16(0xDE, count) if count < 1 << 16 else _lead_and_32(0xDF, count)


def _pack_sized(out: bytearray, size: int, lead: int) -> None:
    """Writes a size of 8, 16 or 32 bits behind the first, second or third lead from `lead` on."""
    if size < 1 << 8:
        out.extend((lead, size))
    elif size < 1 << 32:
        out += _lead_and_16(lead + 1, size) if size < 1 << 16 else _lead_and_32(lead + 2, size)
    else:
        raise _Mismatch(f"expected less than 4 GiB, found {size} bytes")


def _pack_text(out: bytearray, text: str) -> None:
    try:
        data = text.encode()
    except UnicodeEncodeError as error:
        raise _Mismatch(f"expected text without lone surrogates, found one at {error.start}") from None
    if len(data) < 32:
        out.append(0xA0 | len(data))
    else:
        _pack_sized(out, len(data), 0xD9)
    out += data


def _pack_bytes(out: bytearray, data: bytes) -> None:
    _pack_sized(out, len(data), 0xC4)
    out += data


def _pack_integer(out: bytearray, value: int) -> None:
    """Writes an integer from -2^31 to 2^32 - 1."""
    if -32 <= value < 128:
        out.append(value & 0xFF)
    elif value > 0:
        _pack_sized(out, value, 0xCC)
    elif value >= -(1 << 7):
        out.extend((0xD0, value & 0xFF))
    else:
        out += _lead_and_16(0xD1, value & 0xFFFF) if value >= -(1 << 15) else _lead_and_32(0xD2, value & 0xFFFFFFFF)


def _pack_bigint(out: bytearray, value: int, is_unsigned: bool) -> None:
    out += _lead_and_64(0xCF if is_unsigned or value >= 1 << 63 else 0xD3, value & 0xFFFFFFFFFFFFFFFF)


def _pack_number(out: bytearray, value: float) -> None:
    # The text of a zero tells -0.0 from 0.0.
    if -(1 << 31) <= value < 1 << 32 and value.is_integer() and (value or str(value) == "0.0"):
        _pack_integer(out, int(value))
    else:
        out += _lead_and_double(0xCB, value)


def _pack_date(out: bytearray, value: datetime.datetime) -> None:
    if value.utcoffset() is None:
        raise _Mismatch("expected a datetime with a time zone, found a naive one")
    since = value - _EPOCH
    seconds, nanoseconds = since.days * 86_400 + since.seconds, since.microseconds // 1000 * 1_000_000
    if nanoseconds == 0 and 0 <= seconds < 1 << 32:
        out += struct.pack(">BbI", 0xD6, -1, seconds)
    elif 0 <= seconds < 1 << 34:
        out += struct.pack(">BbQ", 0xD7, -1, nanoseconds << 34 | seconds)
    else:
        out += struct.pack(">BBbIq", 0xC7, 12, -1, nanoseconds, seconds)
