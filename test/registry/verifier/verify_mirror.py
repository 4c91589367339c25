"""A verifier of Cell's registry that follows docs/internals/registry-format.md, and shares no code with cell.

    verify_mirror.py MIRROR AUTHORITY    checks an author's history and packages in a git repository on this machine
    verify_mirror.py --vectors FILE      prints its verdict on each test vector, as JSON
"""

import base64
import calendar
import hashlib
import json
import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NoReturn

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

LABEL = b"cell registry record 1\n"
LINE_BYTES_MAX = 65_536
HISTORY_BYTES_MAX = 16_777_216
DEPENDENCIES_MAX = 256
KEYS_MAX = 16
MIRRORS_MAX = 16

KEY = r"ed25519:[0-9a-f]{64}"
HASH = r"[0-9a-f]{64}"
SPECIES = r"[0-9a-f]{16}"
NAME = r"(?=.{1,63}\Z)[a-z]([a-z0-9-]*[a-z0-9])?"
TEXT = r"(?s).*"
TIME = r"([0-9]{4})-(0[1-9]|1[0-2])-([0-9]{2})T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]\.[0-9]{3}Z"
SIGNATURE = rb"[A-Za-z0-9_-]{85}[AQgw]"

PRIME = 2**255 - 19
# The y of the eight points of small order: the identity, and those of the orders 2, 4 and 8.
ORDER_8_Y = 0x05FC536D880238B13933C6D305ACDFD5F098EFF289F4C345B027B2C28F95E826
SMALL_ORDER_Y = {1, PRIME - 1, 0, ORDER_8_Y, PRIME - ORDER_8_Y}

Record = dict[str, Any]


class Invalid(Exception):
    """A history or a package breaks a rule."""


@dataclass
class Line:
    record: Record
    hash: str


def demand(condition: object, rule: str) -> None:
    if not condition:
        raise Invalid(rule)


def sha256(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


def matches(value: object, pattern: str) -> bool:
    return isinstance(value, str) and re.fullmatch(pattern, value) is not None


def text(fields: Record, name: str, pattern: str, *, optional: bool = False) -> None:
    demand((optional and name not in fields) or matches(fields.get(name), pattern), f"{name} is malformed")


def texts(fields: Record, name: str, pattern: str, most: int = LINE_BYTES_MAX) -> None:
    value = fields.get(name)
    demand(isinstance(value, list) and len(value) <= most, f"{name} is no list of at most {most}")
    demand(all(matches(one, pattern) for one in fields[name]), f"{name} is malformed")


def count(fields: Record, name: str) -> int:
    value = fields.get(name)
    demand(type(value) is float and value.is_integer() and 1 <= value < 2**53, f"{name} is no count")
    return int(fields[name])


def refuse_constant(name: str) -> NoReturn:
    raise ValueError(f"{name} is not JSON")


def parse_record(data: bytes) -> Record:
    try:
        record = json.loads(data.decode("utf-8"), parse_int=float, parse_constant=refuse_constant)
    except (ValueError, RecursionError) as error:
        raise Invalid(f"no JSON: {error}") from error
    demand(isinstance(record, dict), "no object")
    count(record, "number")
    time = re.fullmatch(TIME, str(record.get("time")))
    demand(time and 1 <= int(time[3]) <= calendar.monthrange(2000 + int(time[1]) % 400, int(time[2]))[1], "no time")
    kind = record.get("kind")
    demand(kind in ("keys", "release", "withdraw", "alive"), "unknown kind")
    if kind == "keys":
        text(record, "authority", KEY)
        texts(record, "keys", KEY, KEYS_MAX)
        demand(len(set(record["keys"])) == len(record["keys"]), "a key is listed twice")
        demand(count(record, "threshold") <= max(1, len(record["keys"])), "the threshold is too high")
    if kind in ("release", "withdraw"):
        text(record, "service", NAME)
        count(record, "release")
    if kind == "release":
        check_release(record)
    if kind == "withdraw":
        text(record, "reason", TEXT, optional=True)
    return record


def check_release(record: Record) -> None:
    text(record, "package", HASH)
    text(record, "species", SPECIES)
    text(record, "cell", TEXT)
    if "source" in record:
        demand(isinstance(record["source"], dict), "the source is no object")
        text(record["source"], "hash", HASH)
        count(record["source"], "bytes")
    text(record, "description", TEXT, optional=True)
    if "methods" in record:
        texts(record, "methods", TEXT)
    dependencies = record.get("dependencies")
    demand(isinstance(dependencies, list) and len(dependencies) <= DEPENDENCIES_MAX, "dependencies are malformed")
    for dependency in record["dependencies"]:
        demand(isinstance(dependency, dict), "a dependency is no object")
        text(dependency, "name", NAME)
        text(dependency, "service", NAME)
        text(dependency, "authority", KEY)
        text(dependency, "species", SPECIES, optional=True)
        texts(dependency, "mirrors", TEXT, MIRRORS_MAX)
    names = [dependency["name"] for dependency in record["dependencies"]]
    demand(len(set(names)) == len(names), "two dependencies have one name")


def has_signed(key: str, signature: bytes, message: bytes) -> bool:
    point = bytes.fromhex(key.removeprefix("ed25519:"))
    y = int.from_bytes(point, "little") % 2**255
    if y >= PRIME or y in SMALL_ORDER_Y:
        return False
    try:
        Ed25519PublicKey.from_public_bytes(point).verify(base64.urlsafe_b64decode(signature + b"=="), message)
    except InvalidSignature:
        return False
    return True


def check_signatures(signatures: list[bytes], keys: list[str], needed: int, message: bytes) -> None:
    demand(len(signatures) == needed, f"expected {needed} signatures")
    later_keys = iter(keys)
    for signature in signatures:
        demand(re.fullmatch(SIGNATURE, signature), "a signature is malformed")
        demand(any(has_signed(key, signature, message) for key in later_keys), "a signature is wrong")


def read_history(authority: str, file: bytes) -> list[Line]:
    """Raises Invalid unless every line keeps every rule."""
    demand(len(file) <= HISTORY_BYTES_MAX, "the history is too large")
    demand(file.endswith(b"\n"), "the history does not end in a line feed")
    lines: list[Line] = []
    in_force: Record = {}
    released: dict[str, int] = {}
    for number, line in enumerate(file[:-1].split(b"\n"), 1):
        try:
            demand(len(line) <= LINE_BYTES_MAX, "it is too long")
            data, *signatures = line.split(b"\t")
            record = parse_record(data)
            kind = record["kind"]
            demand(record["number"] == number, "its number is wrong")
            demand(record.get("previous", "") == (lines[-1].hash if lines else None), "previous is wrong")
            demand(kind == "keys" or lines, "expected keys")
            if kind == "keys":
                demand(record["authority"] == authority, "another authority")
                check_signatures(signatures, [authority], 1, LABEL + data)
                in_force = record
            else:
                needed = 1 if kind == "alive" else int(in_force["threshold"])
                check_signatures(signatures, in_force["keys"], needed, LABEL + data)
            if kind == "release":
                released[record["service"]] = released.get(record["service"], 0) + 1
                demand(record["release"] == released[record["service"]], "the release's number is wrong")
            if kind == "withdraw":
                demand(record["release"] <= released.get(record["service"], 0), "it withdraws nothing")
        except Invalid as error:
            raise Invalid(f"line {number}: {error}") from error
        lines.append(Line(record, sha256(line)))
    return lines


def overrules(branch: list[Line], other: list[Line]) -> bool:
    def latest_keys(lines: list[Line]) -> str:
        return max((line.record["time"] for line in lines if line.record["kind"] == "keys"), default="")

    return branch[0].record["kind"] == "keys" and latest_keys(branch) > latest_keys(other)


def relation(offered: list[Line], stored: list[Line]) -> str:
    shared = sum(1 for one, other in zip(offered, stored) if one.hash == other.hash)
    ours, theirs = stored[shared:], offered[shared:]
    if not ours or not theirs:
        return "ahead" if theirs else "behind" if ours else "same"
    return "overrules" if overrules(theirs, ours) else "overruled" if overrules(ours, theirs) else "forked"


def git(mirror: str, *words: str) -> bytes:
    return subprocess.run(["git", "-C", mirror, *words], check=True, capture_output=True).stdout


def check_package(mirror: str, release: Record) -> bool:
    """Whether the mirror has the package. Raises Invalid if it has another one under that name."""
    ref = f"refs/cell/package/{release['package']}"
    if not git(mirror, "for-each-ref", ref):
        return False
    paths = git(mirror, "ls-tree", "-rz", "--name-only", ref).decode().split("\0")[:-1]
    files = {path: git(mirror, "cat-file", "blob", f"{ref}:{path}") for path in paths}
    manifest_bytes = files.pop("manifest.json", b"")
    demand(sha256(manifest_bytes) == release["package"], f"{ref}: the manifest has another hash")
    manifest = json.loads(manifest_bytes)
    demand({path: sha256(data) for path, data in files.items()} == manifest["files"], f"{ref}: other files")
    demand(all(manifest[name] == release[name] for name in ("service", "species")), f"{ref}: another service")
    return True


def check_source(mirror: str, package: str, releases: list[Record]) -> None:
    """Raises Invalid if the mirror has a source of the package that none of the releases has signed."""
    ref = f"refs/cell/source/{package}"
    seals = [one["source"]["hash"] for one in releases if one["package"] == package and "source" in one]
    if not seals or not git(mirror, "for-each-ref", ref):
        return
    paths = git(mirror, "ls-tree", "-rz", "--name-only", ref).decode().split("\0")[:-1]
    paths.sort(key=lambda path: path.encode("utf-16-be"))
    files = {path: git(mirror, "cat-file", "blob", f"{ref}:{path}") for path in paths}
    index = json.dumps([[path, len(data)] for path, data in files.items()], ensure_ascii=False, separators=(",", ":"))
    demand(sha256(index.encode() + b"\n" + b"".join(files.values())) in seals, f"{ref}: other files")


def verify_mirror(mirror: str, authority: str) -> None:
    demand(matches(authority, KEY), "the authority is no key")
    digits = authority.removeprefix("ed25519:")
    path, ref = f"authors/{digits[:2]}/{digits}", "refs/cell/authors"
    if not git(mirror, "for-each-ref", ref) or not git(mirror, "ls-tree", ref, path):
        ref = "refs/heads/main"
    lines = read_history(authority, git(mirror, "cat-file", "blob", f"{ref}:{path}"))
    releases = [line.record for line in lines if line.record["kind"] == "release"]
    for release in releases:
        check_source(mirror, release["package"], releases)
        state = "valid" if check_package(mirror, release) else "signed, not in this mirror"
        print(f"{release['service']} {release['release']:.0f}: {state}")
    print(f"{len(lines)} lines")


def judge_vectors(vectors: Record) -> Record:
    def history(vector: Record, name: str) -> list[Line]:
        return read_history(vector["authority"], vector[name].encode())

    def is_valid(vector: Record) -> bool:
        try:
            return bool(history(vector, "file"))
        except Invalid:
            return False

    return {
        "histories": {one["name"]: is_valid(one) for one in vectors["histories"]},
        "relations": {one["name"]: relation(history(one, "offered"), history(one, "stored")) for one in vectors["relations"]},
    }


def main(arguments: list[str]) -> None:
    if len(arguments) != 2:
        sys.exit(__doc__)
    if arguments[0] == "--vectors":
        print(json.dumps(judge_vectors(json.loads(Path(arguments[1]).read_bytes()))))
        return
    try:
        verify_mirror(*arguments)
    except Invalid as error:
        sys.exit(f"invalid: {error}")
    except subprocess.CalledProcessError as error:
        sys.exit(error.stderr.decode())


if __name__ == "__main__":
    main(sys.argv[1:])
