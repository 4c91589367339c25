"""The error of every call, and the reason why a value does not fit its type."""

import json
from typing import Any

_CODES = frozenset(
    "CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS PERMISSION_DENIED "
    "RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS "
    "UNAUTHENTICATED".split()
)
_PLACE_LENGTH_MAX = 200


class CellError(Exception):
    """A call failed.

    `code` is one of gRPC's, such as "NOT_FOUND". `retryable` says whether the same call may succeed later. `data` is
    what the service wants the caller to know; `{"started": False}` says that the call certainly did not run.
    """

    def __init__(self, code: str, message: str, retryable: bool | None = None, data: Any = None) -> None:
        self.code = code
        self.message = message
        self.retryable = code == "UNAVAILABLE" if retryable is None else retryable
        self.data = data
        super().__init__(code, message, self.retryable, data)

    def __str__(self) -> str:
        return f"{self.code}: {self.message}"


def _unstarted(code: str, message: str, retryable: bool | None = None) -> CellError:
    return CellError(code, message, retryable, {"started": False})


def _is_unstarted(error: CellError) -> bool:
    return isinstance(error.data, dict) and error.data.get("started") is False


class _Mismatch(Exception):
    """A value is not of its type. The place grows as the error leaves the lists and maps around the value."""

    def __init__(self, problem: str) -> None:
        self.problem = problem
        self.place = ""

    def within(self, step: object) -> "_Mismatch":
        if isinstance(step, str):
            self.place = (f".{step}" if step.isidentifier() else f"[{json.dumps(step)}]") + self.place
        else:
            self.place = f"[{step!r}]{self.place}"
        return self

    def describe(self, root: str) -> str:
        half = _PLACE_LENGTH_MAX // 2
        place = self.place if len(self.place) <= _PLACE_LENGTH_MAX else f"{self.place[:half]}...{self.place[-half:]}"
        return f"{root}{place}: {self.problem}"
