"""The parts of a Pydantic model that do not depend on its type. A generated file gets those that it names."""

import base64 as _base64
import datetime as _datetime
import math as _math
import re as _re
import typing as _typing
from typing import Annotated, Any, TypeAlias

import pydantic
import pydantic_core as _core


class _Model(pydantic.BaseModel):
    model_config = pydantic.ConfigDict(
        protected_namespaces=(),
        ser_json_bytes="base64",
        ser_json_inf_nan="strings",
        serialize_by_alias=True,
        use_attribute_docstrings=True,
        validate_assignment=True,
        validate_by_name=True,
    )

    @pydantic.model_validator(mode="before")
    @classmethod
    def _adopt(cls, value: object) -> object:
        """Another generated file has its own class for the same type."""
        is_twin = type(value) is not cls and type(value).__name__ == cls.__name__
        return value.model_dump() if is_twin and isinstance(value, pydantic.BaseModel) else value

    @pydantic.model_validator(mode="before")
    @classmethod
    def _read_json(cls, value: object, info: pydantic.ValidationInfo) -> object:
        """Only Python has other names for properties, and None for an absent one."""
        if info.mode != "json" or not isinstance(value, dict):
            return value
        fields = cls.__pydantic_fields__
        names = {field.serialization_alias or name: field for name, field in fields.items()}
        for name, field in names.items():
            if field.exclude_if is not None and name in value and value[name] is None:
                raise ValueError(f"{name} may be absent, but not null")
        if cls.model_config.get("extra") == "allow":
            return value
        return {name: item for name, item in value.items() if name in names or name not in fields}


def _whole(foreign: dict[str, list[str]]) -> pydantic.WrapValidator:
    """Refuses an object whose class in a union would lose a property that another member declares."""

    def check(value: object, read: pydantic.ValidatorFunctionWrapHandler) -> object:
        member = read(value)
        for name in foreign.get(type(member).__name__, []):
            if isinstance(value, dict) and name in value:
                raise ValueError(f"{name} would be lost: the other properties fit a member that lacks it")
        return member

    return pydantic.WrapValidator(check)


def _is_none(value: object) -> bool:
    return value is None


def _without_unset(model: pydantic.BaseModel, written: dict[str, Any], *names: str) -> dict[str, Any]:
    """Leaves out the properties that are absent rather than null."""
    for name in set(names) - model.model_fields_set:
        written.pop(name, None)
        written.pop(type(model).model_fields[name].serialization_alias or name, None)
    return written


def _count_properties(model: pydantic.BaseModel, least: int, most: float) -> None:
    if not least <= len(model.model_dump()) <= most:
        raise ValueError(f"expected {least} to {most} properties")


def _read_number(value: object) -> object:
    """JSON has three numbers only as words."""
    return float(value) if isinstance(value, str) and value in ("NaN", "Infinity", "-Infinity") else value


_NUMBER = pydantic.BeforeValidator(_read_number)


_Number: TypeAlias = Annotated[pydantic.StrictFloat, _NUMBER]


def _read_digits(value: object) -> object:
    return int(value) if isinstance(value, str) and _re.fullmatch("-?[0-9]{1,20}", value) else value


def _write_digits(value: object, info: pydantic.SerializationInfo) -> Any:
    if type(value) is not int:
        raise _core.PydanticSerializationUnexpectedValue("expected an int")
    return str(value) if info.mode_is_json() else value


_FROM_DIGITS = pydantic.BeforeValidator(_read_digits)


_TO_DIGITS = pydantic.PlainSerializer(_write_digits)


def _read_date(value: object) -> object:
    """A number counts milliseconds from 1970."""
    if isinstance(value, str):
        return _datetime.datetime.fromisoformat(value)
    if not isinstance(value, int | float) or isinstance(value, bool):
        return value
    try:
        return _datetime.datetime.fromtimestamp(0, _datetime.UTC) + _datetime.timedelta(milliseconds=value)
    except OverflowError:
        raise ValueError("expected a date of the years 1 to 9999") from None


_Date: TypeAlias = Annotated[pydantic.AwareDatetime, pydantic.Strict(), pydantic.BeforeValidator(_read_date)]


def _read_base64(value: object) -> object:
    return _base64.b64decode(value + "=" * (-len(value) % 4), b"-_", True) if isinstance(value, str) else value


_BASE64 = pydantic.BeforeValidator(_read_base64)


def _check(holds: _typing.Callable[[Any], object], expected: str) -> pydantic.AfterValidator:
    def check(value: object) -> object:
        if not holds(value):
            raise ValueError(f"expected {expected}")
        return value

    return pydantic.AfterValidator(check)


def _exactly(number: float) -> pydantic.AfterValidator:
    return _check(lambda value: value == number, str(number))


def _same_type(*literals: int) -> pydantic.BeforeValidator:
    """Refuses True for the literal 1, and 1 for the literal True."""

    def check(value: object) -> object:
        equal = [literal for literal in literals if literal == value]
        if equal and all(isinstance(literal, bool) != isinstance(value, bool) for literal in equal):
            raise ValueError(f"expected {equal[0]}")
        return value

    return pydantic.BeforeValidator(check)


def _multiple_of(step: float) -> pydantic.AfterValidator:
    """A fraction is a multiple if its first 15 digits are those of one."""

    def holds(value: float) -> bool:
        if value % 1 == 0 and step % 1 == 0:
            return value % step == 0
        return _math.isfinite(value / step) and float(f"{round(value / step) * step:.15g}") == float(f"{value:.15g}")

    return _check(holds, f"a multiple of {step}")


def _length(least: int, most: float = _math.inf) -> pydantic.AfterValidator:
    """Counts UTF-16 code units, as the service does."""
    bounds = f"at least {least}" if most == _math.inf else f"{least} to {most}"
    return _check(lambda text: least <= len(text.encode("utf-16-le")) // 2 <= most, f"{bounds} characters")


def _also(annotation: Any) -> pydantic.AfterValidator:
    return pydantic.AfterValidator(pydantic.TypeAdapter(annotation).validate_python)


def _unique() -> pydantic.AfterValidator:
    return _check(lambda items: len({_identity(item) for item in items}) == len(items), "no two equal items")


def _identity(value: object) -> object:
    """A hashable value that is equal for equal values. To Python, 1 and True are equal."""
    if isinstance(value, pydantic.BaseModel):
        return _identity(value.model_dump())
    if isinstance(value, dict):
        return frozenset((_identity(key), _identity(item)) for key, item in value.items())
    return tuple(map(_identity, value)) if isinstance(value, list | tuple) else (isinstance(value, bool), value)


def _pairs_of(value: object) -> object:
    return list(value.items()) if isinstance(value, dict) else value


class _Pairs:
    """A dict whose keys are not text. JSON has it as a list of pairs."""

    def __get_pydantic_core_schema__(self, source: Any, handler: pydantic.GetCoreSchemaHandler) -> _core.CoreSchema:
        schemas = _core.core_schema
        pairs = schemas.list_schema(schemas.tuple_schema([*map(handler.generate_schema, _typing.get_args(source))]))
        return schemas.no_info_after_validator_function(
            self.read,
            schemas.no_info_before_validator_function(_pairs_of, pairs),
            serialization=schemas.wrap_serializer_function_ser_schema(self.write, schema=pairs, info_arg=True),
        )

    def read(self, pairs: list[tuple[object, object]]) -> object:
        entries = dict(pairs)
        if len(entries) < len(pairs):
            raise ValueError("expected each key once")
        return entries

    def write(self, value: object, write: Any, info: Any) -> object:
        if not isinstance(value, dict):
            raise _core.PydanticSerializationUnexpectedValue("expected a dict")
        pairs = write(_pairs_of(value))
        return pairs if info.mode_is_json() else dict(pairs)


class _Rest:
    """A tuple whose last element may repeat."""

    def __get_pydantic_core_schema__(self, source: Any, handler: pydantic.GetCoreSchemaHandler) -> _core.CoreSchema:
        *items, rest = _typing.get_args(source)
        if _typing.get_origin(rest) is _typing.Unpack:
            (rest,) = _typing.get_args(rest)
        schemas = [handler.generate_schema(item) for item in (*items, _typing.get_args(rest)[0])]
        return _core.core_schema.tuple_schema(schemas, variadic_item_index=len(items))
