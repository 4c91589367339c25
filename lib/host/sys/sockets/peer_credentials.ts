import { closeSync } from "node:fs";
import { assert } from "../../../base/mod.ts";
import { errnoName, lastError } from "../ffi/errno.ts";
import { isReadableWithin } from "../files/poll_descriptor.ts";
import { libc } from "../ffi/libc.ts";
import { currentPlatform } from "../ffi/platform_table.ts";

/** The user id and process id of a socket's peer, as the kernel reports them. */
export interface Credentials {
  readonly uid: number;
  readonly pid: number;
}

/**
 * Returns the credentials of a connected Unix socket's peer: the process that called `connect` or, for the connecting
 * side, `listen`, with its effective user at that time.
 */
export function peerCredentials(fd: number): Credentials {
  const { peerQuery } = currentPlatform();
  if (peerQuery.kind === "ucred") {
    const [pid, uid] = option(fd, peerQuery.level, peerQuery.option, 3);
    return { pid: pid!, uid: uid! };
  }
  const uid = new Uint32Array(1);
  const gid = new Uint32Array(1);
  const { getpeereid } = libc();
  assert(getpeereid !== undefined, "getpeereid is loaded where the platform asks for it");
  if (getpeereid(fd, bytesOf(uid), bytesOf(gid)) !== 0) throw lastError(`asking who is behind file descriptor ${fd}`);
  const [pid] = option(fd, peerQuery.level, peerQuery.pidOption, 1);
  return { pid: pid!, uid: uid[0]! };
}

/**
 * Whether the process of `peerCredentials` has ended, so that its pid may be another one's. False where the kernel cannot tell:
 * before Linux 6.5, and on other systems.
 */
export function hasPeerEnded(fd: number): boolean {
  const { peerQuery } = currentPlatform();
  if (peerQuery.kind !== "ucred") return false;
  const pidfd = new Uint32Array(1);
  const length = new Uint32Array([pidfd.byteLength]);
  if (libc().getsockopt(fd, peerQuery.level, peerQuery.pidfdOption, bytesOf(pidfd), bytesOf(length)) !== 0) {
    return ["ESRCH", "EINVAL"].includes(errnoName(libc().errno()));
  }
  // A pidfd turns readable when its process ends.
  const hasEnded = isReadableWithin(pidfd[0]!, 0);
  closeSync(pidfd[0]!);
  return hasEnded;
}

/** A socket option that is `count` 32-bit numbers. */
function option(fd: number, level: number, name: number, count: number): Uint32Array {
  const value = new Uint32Array(count);
  const length = new Uint32Array([value.byteLength]);
  if (libc().getsockopt(fd, level, name, bytesOf(value), bytesOf(length)) !== 0) {
    throw lastError(`asking who is behind file descriptor ${fd}`);
  }
  return value;
}

function bytesOf(numbers: Uint32Array): Uint8Array {
  return new Uint8Array(numbers.buffer, numbers.byteOffset, numbers.byteLength);
}
