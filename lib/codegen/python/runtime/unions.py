"""Types whose values come in several kinds: unions, and unknown."""

import datetime
import numbers
from collections.abc import Mapping
from typing import Any

from .containers import _LISTS, _PROTO, MISSING, _List, _Map
from .errors import _Mismatch
from .scalars import _BIGINT, _BOOLEAN, _BYTES, _DATE, _F64, _NOTHING, _STRING, _U64, _Message, _shown, _Type
from .unpacking import _Broken, _Wide

# How a value begins on the wire. The tables of a union have an entry for each of these rows.
_ABSENT, _NONE, _FALSE, _TRUE, _NUMBER, _LONG, _TEXT, _BINARY, _TIME, _LIST, _MAP = range(11)

_ROWS: list[tuple[Any, int]] = [
    (str, _TEXT),
    (float, _NUMBER),
    ((dict, Mapping), _MAP),
    (_LISTS, _LIST),
    (type(None), _NONE),
    ((bytes, bytearray, memoryview), _BINARY),
    (datetime.datetime, _TIME),
    (numbers.Integral, _LONG),
    (numbers.Real, _NUMBER),
]

#: The variants that can have something at a place, and those that declare it.
_Outcome = tuple[set[int], set[int]]


def _row_of(value: Any, is_read: bool) -> int:
    """A caller's int is a bigint if the union has one; a server's only if it was written so."""
    if type(value) is bool:
        return _TRUE if value else _FALSE
    if type(value) is int:
        return _NUMBER if is_read else _LONG
    for classes, row in _ROWS:
        if isinstance(value, classes):
            return row
    return _ABSENT


class _Test:
    """Looks at one property or element."""

    def __init__(self, at: str | int, expected: str, literals: dict[Any, _Outcome], rows: dict[int, _Outcome]) -> None:
        self.at, self.expected, self.literals, self.rows = at, expected, literals, rows

    def part_of(self, value: Any) -> Any:
        if isinstance(self.at, str):
            return value.get(self.at, MISSING)
        items = value if isinstance(value, list | tuple) else list(value)
        return items[self.at] if self.at < len(items) else MISSING

    def outcome(self, part: Any, is_read: bool, message: _Message) -> _Outcome:
        row = _row_of(part, is_read)
        if row in (_TEXT, _NUMBER, _LONG) and type(part) is not _Wide and part in self.literals:
            return self.literals[part]
        if type(part) is int and not message.knows_widths and self.rows.get(_NUMBER) != self.rows.get(_LONG):
            raise LookupError("the width of an integer decides")
        return self.rows.get(row, (set(), set()))


class _Union(_Type):
    def define(self, variants: list[_Type], by_row: dict[int, list[int]], tests: dict[int, list[_Test]]) -> None:
        self.variants, self.by_row, self.tests = variants, by_row, tests

    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        start = len(out)
        failures: list[_Mismatch] = []
        for index in self.candidates(value, False, message):
            try:
                return self.variants[index].write(value, out, depth, message)
            except _Mismatch as mismatch:
                del out[start:]
                self.note(mismatch, failures, value, message)
        raise failures[0] if failures else self.refuse(value)

    def read(self, value: Any, depth: int, message: _Message) -> Any:
        if type(value) is int and not message.knows_widths and self.by_row.get(_NUMBER) != self.by_row.get(_LONG):
            raise LookupError("the width of an integer decides")
        failures: list[_Mismatch] = []
        for index in self.candidates(value, True, message):
            try:
                return self.variants[index].read(value, depth, message)
            except _Mismatch as mismatch:
                self.note(mismatch, failures, value, message)
        raise failures[0] if failures else self.refuse(value)

    def note(self, mismatch: _Mismatch, failures: list[_Mismatch], value: Any, message: _Message) -> None:
        """Keeps the error of a list or a map. Tries nest, so their number is bounded."""
        if isinstance(value, (Mapping, *_LISTS)):
            failures.append(mismatch)
            message.tries_left -= 1
            if message.tries_left < 0:
                raise mismatch from None

    def candidates(self, value: Any, is_read: bool, message: _Message) -> list[int]:
        row = _row_of(value, is_read)
        candidates = self.by_row.get(row, [])
        if row not in self.tests:
            return candidates
        possible = keeping = set(candidates)
        for test in self.tests[row]:
            part = test.part_of(value)
            can_have, declare = test.outcome(part, is_read, message)
            possible, keeping = possible & can_have, keeping & declare
            if not possible:
                problem = f"expected {test.expected}"
                problem = f"missing, {problem}" if part is MISSING else f"{problem}, found {_shown(part)}"
                raise _Mismatch(part.problem if type(part) is _Broken else problem).within(test.at)
            if len(possible) == 1:
                break
        return sorted(possible & keeping or possible)


class _Unknown(_Type):
    """Any value. Integers stay int, and those beyond 2^53 travel as bigints."""

    takes_nil = True

    def __init__(self) -> None:
        super().__init__("a value that MessagePack can carry")
        items, entries = _List("a list"), _Map("a dict")
        items.define(self)
        entries.define(self, self, False)
        self.by_row: dict[int, _Type] = {_NONE: _NOTHING, _FALSE: _BOOLEAN, _TRUE: _BOOLEAN, _NUMBER: _F64}
        self.by_row |= {_TEXT: _STRING, _BINARY: _BYTES, _TIME: _DATE, _LIST: items, _MAP: entries}

    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        row = _row_of(value, False)
        if row == _LONG:
            (_F64 if abs(value) <= 1 << 53 else _U64 if value > 0 else _BIGINT).write(value, out, depth, message)
        else:
            self.type_of(value, row).write(value, out, depth, message)

    def read(self, value: Any, depth: int, message: _Message) -> Any:
        row = _row_of(value, False)
        return int(value) if row == _LONG else self.type_of(value, row).read(value, depth, message)

    def type_of(self, value: Any, row: int) -> _Type:
        if row == _ABSENT:
            raise self.refuse(value)
        if row == _MAP and "__proto__" in value:
            raise _Mismatch(_PROTO)
        return self.by_row[row]


_UNKNOWN = _Unknown()
