"""Reads each [class, JSON text] of stdin with its Pydantic model, and prints what the model writes, or why it refuses."""

import importlib
import json
import sys

import pydantic


def round_trip(name: str, text: str) -> dict[str, str]:
    model = getattr(importlib.import_module(name.lower()), name)
    try:
        value = model.model_validate_json(text)
    except pydantic.ValidationError as error:
        return {"refused": str(error)}
    written = value.model_dump_json()
    # Frameworks pass parsed JSON, and programs pass the values of Python.
    for same in (json.loads(text), value.model_dump()):
        assert json.loads(model.model_validate(same).model_dump_json()) == json.loads(written), text
    return {"written": written}


sys.path.insert(0, "")
json.dump([round_trip(*case) for case in json.load(sys.stdin)], sys.stdout)
