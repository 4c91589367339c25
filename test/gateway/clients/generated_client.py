"""Calls the service `kinds` through the package `api` of openapi-python-client, and imports all its other modules."""

import importlib
import json
import pkgutil
import sys

sys.path.insert(0, ".")

import api
from api import models
from api.api.kinds import kinds_count, kinds_nested_get, kinds_search_get, kinds_total_get

for module in pkgutil.walk_packages(api.__path__, "api."):
    importlib.import_module(module.name)

client = api.Client(base_url=sys.argv[1])
label = models.KindsFilterLabel(op="label", is_="a")
negated = models.KindsFilterNot(op="not", not_=label)
assert kinds_count.sync(client=client, body=negated) == negated
assert kinds_total_get.sync(client=client, scale=2, prices=[1.5]) == [3]

query = {"labels": ["a", "b,c"], "ids": ["1", "2"], "flags": [True, False], "sizes": [1, 2], "either": "x"}
assert json.loads(kinds_search_get.sync_detailed(client=client, **query).content) == query

nested = {"rows": [[1], [2]], "pets": [{"kind": "puppy"}], "at": [1, "a"], "names": [[7, "Ann"]]}
texts = {name: json.dumps(value) for name, value in nested.items()}
answer = kinds_nested_get.sync_detailed(client=client, filter_=json.dumps(label.to_dict()), **texts)
assert json.loads(answer.content) == {"filter": label.to_dict(), **nested}
