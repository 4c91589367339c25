"""Finding the sockets of a service in a home."""

import json
import os
import random
import re
import socket
import stat
import struct
import tempfile
from typing import Any

from .errors import _unstarted

#: The address of a socket holds 108 bytes on Linux and 104 on macOS.
_SOCKET_PATH_BYTES_MAX = 103
_SERVICE_NAME = re.compile(r"([a-z0-9][a-z0-9.:_-]*/)?[a-z]([a-z0-9-]{0,61}[a-z0-9])?")


def _run_folder(home: str | os.PathLike[str] | None) -> str:
    return os.path.abspath(os.path.join(home or os.environ.get("CELL_HOME") or os.path.expanduser("~/.cell"), "run"))


def _in_app(service: str) -> str:
    """The service that a process of an application with a prefix means by this name."""
    app = os.environ.get("CELL_APP")
    return f"{app}-{service}" if app and service in os.environ.get("CELL_APP_SERVICES", "").split(",") else service


def _in_stage(service: str) -> str:
    """The service that a process of a stage means by this name."""
    stage = os.environ.get("CELL_STAGE")
    shared = os.environ.get("CELL_STAGE_SHARED", "").split(",")
    is_full = stage is None or "/" in service or service in shared or service.endswith(f"--{stage}")
    return service if is_full else f"{service}--{stage}"


def _list_run_folder(run: str) -> list[str]:
    """Refuses a folder in which another user could have put a socket."""
    try:
        found = os.stat(run)
        if stat.S_ISDIR(found.st_mode) and found.st_uid == os.geteuid() and found.st_mode & 0o077 == 0:
            return os.listdir(run)
    except (FileNotFoundError, NotADirectoryError):
        return []
    except OSError as error:
        code = "PERMISSION_DENIED" if isinstance(error, PermissionError) else "UNAVAILABLE"
        raise _unstarted(code, f"reading {run}: {error.strerror}") from error
    raise _unstarted("PERMISSION_DENIED", f"expected {run} to be a folder of this user with mode 0700")


def _holders(run: str, service: str, ending: str) -> dict[str, dict[str, Any]]:
    """The service's files with an ending, each with what its lock file says."""
    pattern = re.compile(rf"({service}(@[1-9][0-9]*)?)\.{ending}")
    matches = (pattern.fullmatch(name) for name in _list_run_folder(run))
    return {match[0]: _read_lock(os.path.join(run, f"{match[1]}.lock")) for match in matches if match}


def _read_lock(path: str) -> dict[str, Any]:
    try:
        with open(path, "rb") as file:
            fields = json.loads(file.readline(4096))
    except (OSError, ValueError):
        return {}
    return fields if isinstance(fields, dict) else {}


def _dial_local(run: str, service: str, species: str) -> socket.socket | None:
    """Connects to an instance of the client's species if there is one, else to one of the newest release."""
    holders = _holders(run, service, "sock")
    # During a canary this link leads to the agent, whose bridge splits the calls.
    if holders and (agent := _dial(run, f"{service}.canary")) is not None:
        agent.close()
        return None

    def rank(name: str) -> tuple[bool, int, float]:
        release = holders[name].get("release")
        return holders[name].get("species") == species, release if isinstance(release, int) else 0, random.random()

    peers = (_dial(run, name) for name in sorted(holders, key=rank, reverse=True))
    return next((peer for peer in peers if peer is not None), None)


def _is_starting(run: str, service: str) -> bool:
    """Whether a living process has written one of the service's lock files."""
    for fields in _holders(run, service, "lock").values():
        try:
            if fields["pid"] > 0:
                os.kill(fields["pid"], 0)
                return True
        except (KeyError, TypeError, OverflowError, OSError):
            pass
    return False


def _dial(run: str, name: str) -> socket.socket | None:
    """Connects without waiting. None if nobody listens."""
    peer = None
    try:
        peer = socket.socket(socket.AF_UNIX)
        peer.setblocking(False)
        _connect(peer, run, name)
        if hasattr(socket, "SO_PEERCRED"):
            _, user, _ = struct.unpack("iII", peer.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
            if user not in (0, os.geteuid()):
                raise PermissionError(0, f"it belongs to the user {user}")
        return peer
    except OSError as error:
        if peer is not None:
            peer.close()
        if isinstance(error, FileNotFoundError | ConnectionRefusedError):
            return None
        code = "PERMISSION_DENIED" if isinstance(error, PermissionError) else "UNAVAILABLE"
        raise _unstarted(code, f"connecting to {run}/{name}: {error.strerror or error}") from error


def _connect(peer: socket.socket, run: str, name: str) -> None:
    """A path that is too long for an address is reached through a short name for its folder."""
    path = os.path.join(run, name)
    if len(os.fsencode(path)) <= _SOCKET_PATH_BYTES_MAX:
        peer.connect(path)
    elif os.path.isdir("/proc/self/fd"):
        folder = os.open(run, os.O_RDONLY)
        try:
            peer.connect(f"/proc/self/fd/{folder}/{name}")
        finally:
            os.close(folder)
    else:
        with tempfile.TemporaryDirectory(dir="/tmp") as short:
            os.symlink(path, f"{short}/s")
            peer.connect(f"{short}/s")
