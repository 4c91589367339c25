"""What a client knows of its service's methods."""

import copy
import functools
import inspect
from collections.abc import AsyncIterable, Callable, Iterable
from typing import Any, Generic, TypeVar, cast

from .carried import _Carried, _carried_by
from .containers import _Slot, _Tuple
from .errors import CellError, _Mismatch, _unstarted
from .scalars import _Message, _shown, _Type

_Result = TypeVar("_Result")
_Function = TypeVar("_Function", bound=Callable[..., Any])


class _Method(Generic[_Result]):
    """`index` holds at a server of the client's species. `negotiation` begins the question to any other."""

    def __init__(
        self,
        name: str,
        index: int,
        gene: str,
        params: list[_Slot],
        result: _Type,
        negotiation: str,
        *,
        rest: _Type | None = None,
        items: _Type | None = None,
        is_stream: bool = False,
        is_idempotent: bool = False,
    ) -> None:
        self.name, self.index, self.gene, self.negotiation = name, index, bytes.fromhex(gene), negotiation
        self.result, self.items, self.is_stream, self.is_idempotent = result, items, is_stream, is_idempotent
        self.args = _Tuple("arguments")
        self.args.define(params, rest)

    def encode_args(self, args: tuple[Any, ...], items: Any = None, service: str | None = None) -> bytearray:
        if self.items is not None and not isinstance(items, Iterable | AsyncIterable):
            raise _unstarted("INVALID_ARGUMENT", f"calling {self.name}: expected an iterable, found {_shown(items)}")
        # The list of the arguments is no level.
        return self._encode(self.args, args, -1, "args", service)

    def encode_item(self, item: Any, service: str | None = None) -> bytearray:
        assert self.items is not None
        return self._encode(self.items, item, 0, "item", service)

    def _encode(self, type_: _Type, value: Any, depth: int, root: str, service: str | None) -> bytearray:
        out = bytearray()
        try:
            type_.write(value, out, depth, _Message(service=service))
        except _Mismatch as mismatch:
            # A call that sends items has started.
            error = _unstarted if root == "args" else CellError
            raise error("INVALID_ARGUMENT", f"calling {self.name}: {mismatch.describe(root)}") from None
        return out

    def decode(self, payload: bytes, service: str | None = None) -> _Result:
        try:
            result: _Result = self.result.decode(payload, service)
        except _Mismatch as mismatch:
            problem = mismatch.describe("item" if self.is_stream else "result")
            raise CellError("INTERNAL", f"reading the answer of {self.name}: {problem}") from None
        return result


def _takes_record(function: _Function) -> _Function:
    """Keeps what the keys of `save(**user)` carry. Python drops the keys when it binds them to parameters."""

    def call(client: Any, /, *args: Any, **keywords: Any) -> Any:
        if _Carried.exists and (carried := _carried_by(keywords)) is not None:
            client = copy.copy(client)
            client._carried = carried
        return function(client, *args, **keywords)

    return _standing_for(function, call)


def _standing_for(function: _Function, call: Callable[..., Any]) -> _Function:
    async def call_async(*args: Any, **keywords: Any) -> Any:
        return await call(*args, **keywords)

    return cast(_Function, functools.wraps(function)(call_async if inspect.iscoroutinefunction(function) else call))


def _with_wire_names(renamed: dict[str, str]) -> Callable[[_Function], _Function]:
    """Lets a method also take the keywords that Python cannot spell, such as `**{"from": 1}` for `from_=1`."""

    def decorate(function: _Function) -> _Function:
        def call(*args: Any, **keywords: Any) -> Any:
            respelt = {name: keywords.pop(wire_name) for wire_name, name in renamed.items() if wire_name in keywords}
            return function(*args, **keywords, **respelt)

        return _standing_for(function, call)

    return decorate
