"""Types without parts. A type writes a Python value as MessagePack, and reads a plain value into its Python form."""

import datetime
import json
import math
import numbers
import operator
import struct
from collections.abc import Mapping
from typing import Any

from .errors import _Mismatch
from .packing import _NIL, _pack_bigint, _pack_bytes, _pack_date, _pack_integer, _pack_number, _pack_text
from .unpacking import _Broken, _unpack, _unpack_quickly

_FAILED_TRIES_MAX = 65_536
_SHOWN_LENGTH_MAX = 40


class _Message:
    """What the parts of one message share. `service` is its sender or its receiver."""

    __slots__ = ("knows_widths", "service", "tries_left")

    def __init__(self, size: int = 0, knows_widths: bool = True, service: str | None = None) -> None:
        self.tries_left = _FAILED_TRIES_MAX + size
        self.knows_widths, self.service = knows_widths, service


class _Type:
    #: A plain value of exactly this class needs no reading.
    plain: type | None = None
    takes_nil = False

    def __init__(self, text: str) -> None:
        self.text = text

    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        raise NotImplementedError

    def read(self, value: Any, depth: int, message: _Message) -> Any:
        if type(value) is not self.plain:
            raise self.refuse(value)
        return value

    def refuse(self, value: Any) -> _Mismatch:
        return _Mismatch(value.problem if type(value) is _Broken else f"expected {self.text}, found {_shown(value)}")

    def decode(self, data: bytes, service: str | None = None) -> Any:
        """The value of a whole message. Only `_unpack` decides that one is refused, so both ways end alike."""
        if _unpack_quickly is not None:
            try:
                return self.read(_unpack_quickly(data), 0, _Message(len(data), knows_widths=False, service=service))
            except (_Mismatch, ValueError, OverflowError, LookupError):
                pass
        return self.read(_unpack(data), 0, _Message(len(data), service=service))


def _shown(value: Any) -> str:
    if value is None:
        return "None"
    if isinstance(value, str):
        return f"string {json.dumps(value[:_SHOWN_LENGTH_MAX])}{'...' * (len(value) > _SHOWN_LENGTH_MAX)}"
    if isinstance(value, int) and value.bit_length() > 128:
        return f"an integer of {value.bit_length()} bits"
    if isinstance(value, int | float):
        return f"{'boolean' if isinstance(value, bool) else 'number'} {value}"
    return "a dict" if isinstance(value, Mapping) else f"a value of the class {type(value).__name__}"


def _is_number(value: Any) -> bool:
    """Numbers of other classes count, such as NumPy's. A bool does not."""
    return type(value) in (int, float) or (isinstance(value, numbers.Real) and not isinstance(value, bool))


class _Nil(_Type):
    plain = type(None)
    takes_nil = True

    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        self.read(value, depth, message)
        out.append(_NIL)


class _Boolean(_Type):
    plain = bool

    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        out.append(0xC3 if self.read(value, depth, message) else 0xC2)


class _String(_Type):
    plain = str

    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        if not isinstance(value, str):
            raise self.refuse(value)
        _pack_text(out, value)


class _Bytes(_Type):
    plain = bytes

    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        if not isinstance(value, bytes | bytearray | memoryview):
            raise self.refuse(value)
        _pack_bytes(out, bytes(value))


class _Date(_Type):
    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        if not isinstance(value, datetime.datetime):
            raise self.refuse(value)
        _pack_date(out, value)

    def read(self, value: Any, depth: int, message: _Message) -> Any:
        if type(value) is not datetime.datetime:
            raise self.refuse(value)
        excess = value.microsecond % 1000
        return value.replace(microsecond=value.microsecond - excess) if excess else value


class _Double(_Type):
    plain: type | None = float

    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        _pack_number(out, self.read(value, depth, message))

    def read(self, value: Any, depth: int, message: _Message) -> Any:
        if type(value) is float or (type(value) is int and -(1 << 53) <= value <= 1 << 53):
            return float(value)
        if not _is_number(value):
            raise self.refuse(value)
        if isinstance(value, numbers.Integral):
            whole = operator.index(value)
            if whole.bit_length() > 1023 or float(whole) != whole:
                raise _Mismatch(f"expected a number that a double holds exactly, found {_shown(whole)}")
        return float(value)


class _Single(_Double):
    plain = None

    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        out += struct.pack(">Bf", 0xCA, self.read(value, depth, message))

    def read(self, value: Any, depth: int, message: _Message) -> Any:
        try:
            return struct.unpack(">f", struct.pack(">f", super().read(value, depth, message)))[0]
        except OverflowError:
            raise self.refuse(value) from None


class _Integer(_Type):
    """An integer of a format. Those of 64 bits are bigints, which take no float."""

    def __init__(self, name: str, least: int, greatest: int) -> None:
        super().__init__(f"{name}, an integer from {least} to {greatest}")
        self.least, self.greatest, self.is_bigint = least, greatest, greatest >= 1 << 32

    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        whole = self.read(value, depth, message)
        if self.is_bigint:
            _pack_bigint(out, whole, self.least == 0)
        else:
            _pack_integer(out, whole)

    def read(self, value: Any, depth: int, message: _Message) -> Any:
        if type(value) is int and self.least <= value <= self.greatest:
            return value
        if isinstance(value, float):
            is_whole = not self.is_bigint and math.isfinite(value) and value.is_integer()
        else:
            is_whole = isinstance(value, numbers.Integral) and not isinstance(value, bool)
        if not is_whole or not self.least <= int(value) <= self.greatest:
            raise self.refuse(value)
        return int(value)


class _Literals(_Type):
    """One literal or several. `bigints` are those that travel in 64 bits."""

    def __init__(self, text: str, values: list[Any], bigints: list[int]) -> None:
        super().__init__(text)
        # To a dict, True is 1.
        self.booleans = [value for value in values if type(value) is bool]
        self.others = {value: value for value in [*bigints, *values] if type(value) is not bool}
        self.bigints = set(bigints).difference(values)

    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        literal = self.read(value, depth, message)
        if isinstance(literal, bool):
            out.append(0xC3 if literal else 0xC2)
        elif isinstance(literal, str):
            _pack_text(out, literal)
        elif literal in self.bigints:
            _pack_bigint(out, literal, False)
        else:
            _pack_number(out, float(literal))

    def read(self, value: Any, depth: int, message: _Message) -> Any:
        if isinstance(value, bool):
            if value in self.booleans:
                return value
        elif isinstance(value, float) and value in self.bigints:
            pass
        elif (isinstance(value, str) or _is_number(value)) and value in self.others:
            return self.others[value]
        raise self.refuse(value)


_NOTHING = _Nil("null")
_BOOLEAN = _Boolean("boolean")
_STRING = _String("string")
_BYTES = _Bytes("bytes")
_DATE = _Date("datetime")
_F64 = _Double("number")
_F32 = _Single("f32")
_I8, _I16, _I32, _I64 = (_Integer(f"i{bits}", -(1 << bits - 1), (1 << bits - 1) - 1) for bits in (8, 16, 32, 64))
_U8, _U16, _U32, _U64 = (_Integer(f"u{bits}", 0, (1 << bits) - 1) for bits in (8, 16, 32, 64))
_BIGINT = _Integer("bigint", _I64.least, _U64.greatest)
