"""Types with parts. Those that may contain themselves get their parts afterwards, from `define`."""

import enum
from collections.abc import Mapping, Sequence
from typing import Any, Final

from .carried import _Carried, _carried_by, _pack_plain
from .errors import _Mismatch
from .packing import _NIL, _pack_list_header, _pack_map_header, _pack_text
from .scalars import _STRING, _Message, _shown, _Type
from .unpacking import _DEPTH_MAX, _TOO_DEEP


class Missing(enum.Enum):
    """The type of MISSING."""

    MISSING = enum.auto()


#: The default of an argument that may be left out and may also be None.
MISSING: Final = Missing.MISSING

_LISTS = (list, tuple, set, frozenset, range)
_NO_ENTRIES: Mapping[Any, Any] = {}
_PROTO = 'expected no key "__proto__", which would set a prototype'


class _Slot:
    """A property, an element of a tuple, or a parameter."""

    def __init__(self, name: str | int, type_: _Type, is_optional: bool = False) -> None:
        self.name, self.type, self.is_optional = name, type_, is_optional
        self.is_none_absent = is_optional and not type_.takes_nil

    def is_absent(self, value: Any) -> bool:
        """Raises if the value is absent and must not be."""
        if value is MISSING and not self.is_optional:
            raise _Mismatch(f"missing, expected {self.type.text}").within(self.name)
        return value is MISSING or (value is None and self.is_none_absent)


class _Container(_Type):
    def enter(self, value: Any, classes: Any, depth: int) -> int:
        """The depth of the value's parts."""
        if not isinstance(value, classes):
            raise self.refuse(value)
        if depth == _DEPTH_MAX:
            raise _Mismatch(_TOO_DEEP)
        return depth + 1


class _Nullable(_Type):
    takes_nil = True

    def __init__(self, of: _Type) -> None:
        super().__init__(f"{of.text} | null")
        self.of, self.plain = of, of.plain

    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        if value is None:
            out.append(_NIL)
        else:
            self.of.write(value, out, depth, message)

    def read(self, value: Any, depth: int, message: _Message) -> Any:
        return None if value is None else self.of.read(value, depth, message)


class _List(_Container):
    def define(self, items: _Type) -> None:
        self.items = items

    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        depth = self.enter(value, _LISTS, depth)
        _pack_list_header(out, len(value))
        write = self.items.write
        for index, item in enumerate(value):
            try:
                write(item, out, depth, message)
            except _Mismatch as mismatch:
                raise mismatch.within(index) from None

    def read(self, value: Any, depth: int, message: _Message) -> Any:
        depth = self.enter(value, list, depth)
        read, plain = self.items.read, self.items.plain
        items: list[Any] = []
        try:
            for item in value:
                items.append(item if type(item) is plain else read(item, depth, message))
        except _Mismatch as mismatch:
            raise mismatch.within(len(items)) from None
        return items


class _Map(_Container):
    def define(self, key: _Type, value: _Type, is_record: bool) -> None:
        self.key, self.value, self.is_record = key, value, is_record

    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        depth = self.enter(value, Mapping, depth)
        _pack_map_header(out, len(value))
        self.write_entries(value, out, depth, message)

    def write_entries(self, entries: Mapping[Any, Any], out: bytearray, depth: int, message: _Message) -> None:
        if self.is_record and "__proto__" in entries:
            raise _Mismatch(_PROTO)
        for key, part in entries.items():
            try:
                self.key.write(key, out, depth, message)
            except _Mismatch as mismatch:
                raise _Mismatch(f"a key: {mismatch.problem}") from None
            try:
                self.value.write(part, out, depth, message)
            except _Mismatch as mismatch:
                raise mismatch.within(key) from None

    def read(self, value: Any, depth: int, message: _Message) -> Any:
        depth = self.enter(value, dict, depth)
        if self.is_record and "__proto__" in value:
            raise _Mismatch(_PROTO)
        entries = {}
        for plain_key, part in value.items():
            try:
                key = self.key.read(plain_key, depth, message)
            except _Mismatch as mismatch:
                raise _Mismatch(f"a key: {mismatch.problem}") from None
            try:
                entries[key] = self.value.read(part, depth, message)
            except _Mismatch as mismatch:
                raise mismatch.within(key) from None
        return entries


class _Object(_Container):
    def define(self, fields: list[_Slot], index: _Type | None = None) -> None:
        self.fields = fields
        self.has_optional = any(field.is_optional for field in fields)
        self.keys = {field.name: bytearray() for field in fields}
        for name, key in self.keys.items():
            _pack_text(key, str(name))
        self.others: _Map | None = None
        if index is not None:
            self.others = _Map(self.text)
            self.others.define(_STRING, index, True)

    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        depth = self.enter(value, (dict, Mapping), depth)
        present, others = self.fields, _NO_ENTRIES
        if self.has_optional or value.keys() != self.keys.keys():
            others = self.undeclared(value)
            if others and self.others is None:
                # A misspelt key would be lost in silence.
                raise _Mismatch(f"expected only the keys of {self.text}, found {_shown(next(iter(others)))}")
            present = [field for field in self.fields if not field.is_absent(value.get(field.name, MISSING))]
        carried = self.carried(value, message) if _Carried.exists else _NO_ENTRIES
        _pack_map_header(out, len(present) + len(others) + len(carried))
        for field in present:
            out += self.keys[field.name]
            try:
                field.type.write(value[field.name], out, depth, message)
            except _Mismatch as mismatch:
                raise mismatch.within(field.name) from None
        if self.others is not None:
            self.others.write_entries(others, out, depth, message)
        for name, part in carried.items():
            _pack_text(out, name)
            _pack_plain(out, part)

    def carried(self, value: Mapping[Any, Any], message: _Message) -> Mapping[Any, Any]:
        """The entries that a record takes back to their sender. The caller decides about the declared ones."""
        carried = _carried_by(value)
        if carried is None or carried.service != message.service or self.others is not None:
            return _NO_ENTRIES
        return self.undeclared(carried.entries)

    def read(self, value: Any, depth: int, message: _Message) -> Any:
        if type(value) is not dict or depth == _DEPTH_MAX:
            self.enter(value, dict, depth)
        entries = {}
        for field in self.fields:
            part = value.get(field.name, MISSING)
            if type(part) is field.type.plain:
                entries[field.name] = part
            elif (part is not MISSING and part is not None) or not field.is_absent(part):
                try:
                    entries[field.name] = field.type.read(part, depth + 1, message)
                except _Mismatch as mismatch:
                    raise mismatch.within(field.name) from None
        if len(entries) < len(value):
            if self.others is not None:
                entries.update(self.others.read(self.undeclared(value), depth, message))
            elif "__proto__" in value:
                raise _Mismatch(_PROTO)
            elif not all(type(key) is str for key in value):
                raise _Mismatch("expected strings as keys, found another")
            elif message.service is not None and (unknown := self.undeclared(value)):
                return _Carried(message.service, unknown).attach(entries)
        return entries

    def undeclared(self, value: Mapping[Any, Any]) -> dict[Any, Any]:
        return {key: part for key, part in value.items() if key not in self.keys}


class _Tuple(_Container):
    def define(self, fields: list[_Slot], rest: _Type | None = None) -> None:
        self.fields, self.rest = fields, rest
        self.required = [field.type for field in fields if not field.is_optional]

    def write(self, value: Any, out: bytearray, depth: int, message: _Message) -> None:
        depth = self.enter(value, (tuple, list), depth)
        types = self.types_of(value)
        _pack_list_header(out, len(types))
        for index, type_ in enumerate(types):
            try:
                if type_ is None:
                    out.append(_NIL)
                else:
                    type_.write(value[index], out, depth, message)
            except _Mismatch as mismatch:
                raise mismatch.within(index) from None

    def read(self, value: Any, depth: int, message: _Message) -> Any:
        depth = self.enter(value, list, depth)
        items: list[Any] = []
        for index, type_ in enumerate(self.types_of(value)):
            try:
                items.append(None if type_ is None else type_.read(value[index], depth, message))
            except _Mismatch as mismatch:
                raise mismatch.within(index) from None
        return tuple(items)

    def types_of(self, value: Sequence[Any]) -> Sequence[_Type | None]:
        """The type of each element, or None for an absent one. Absent ones at the end are left out."""
        if len(value) == len(self.required) == len(self.fields):
            return self.required
        types = [
            None if field.is_absent(value[index] if index < len(value) else MISSING) else field.type
            for index, field in enumerate(self.fields)
        ]
        if len(value) > len(types):
            if self.rest is None:
                raise _Mismatch(f"expected at most {len(types)} elements, found {len(value)}")
            return types + [self.rest] * (len(value) - len(types))
        while types and types[-1] is None:
            types.pop()
        return types
