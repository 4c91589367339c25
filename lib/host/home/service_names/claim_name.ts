import { CellError, MS, orElse, SECOND } from "../../../base/mod.ts";
import { closingOnFailure, tryLockExclusive } from "../../sys/mod.ts";
import { type Claim, HeldClaim, type InstanceOrigin } from "./held_claim.ts";
import { type NameOwner, ownerOf, ownersOf } from "./name_owners.ts";
import { runDirectory } from "../home_paths.ts";
import { formatInstanceId, type InstanceId } from "./instance_id.ts";
import { isAlive, isStillThere, namePaths, openLocked, recordOf, removeSocket, signLock } from "./name_lock.ts";
import { NUCLEUS } from "./name_validation.ts";
import { currentStage } from "../own_stage.ts";

/**
 * The transports that a server lists in its lock file. An older server lists none and treats a request to switch
 * transports as a protocol error, so clients do not send it one.
 */
export const TRANSPORTS_OFFERED: readonly string[] = ["uds", "shm"];
/** How long to retry a held lock, because a lookup by another process holds it for a few microseconds. */
const PROBE_MS_MAX = 20 * MS;
/**
 * How long to retry a lock whose recorded pid is dead. A new owner may have just taken it and not yet written its pid.
 */
const UNSIGNED_MS_MAX = 2 * SECOND;
/**
 * How long a deployed instance waits for a process that concurrently calls `claimName` for the same service to back
 * off. That process checks for instances for only `PROBE_MS_MAX`.
 */
const GIVING_WAY_MS_MAX = 500 * MS;
/**
 * The interval between probes of a held name lock. The time limits for a claim are counted in probes, so a pause of the
 * process does not use them up.
 */
const RETRY_MS = 2 * MS;

/**
 * Claims a service's name for this process. The kernel grants the lock to exactly one of several racing processes.
 * Throws ALREADY_EXISTS, naming the owner, if the name is held or the service has deployed instances, which would
 * otherwise share its calls.
 */
export async function claimName(name: string): Promise<Claim> {
  const stage = currentStage();
  if (stage !== undefined) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `serving ${name}: a stage has only deployed services: cell deploy FILE --stage ${stage}`,
    );
  }
  const claim = await take({ service: name, number: undefined });
  const instance = await heldFor(PROBE_MS_MAX, () => ownersOf(name).find(({ number }) => number !== undefined));
  if (instance === undefined) return claim;
  claim.release();
  throw new CellError(
    "ALREADY_EXISTS",
    `${name} is deployed here: ${
      describeOwner(instance)
    } serves it. Replace what runs with cell deploy FILE --name ${name}, ` +
      "or give this one another name with --name.",
    { data: { service: name } },
  );
}

/**
 * Claims a numbered instance of a deployed service for the process `pid`. Throws ALREADY_EXISTS if the number is taken,
 * or if a process outside the agent serves the name.
 */
export async function claimInstance(
  service: string,
  number: number,
  origin: InstanceOrigin,
  pid: number = process.pid,
): Promise<Claim> {
  const claim = await take({ service, number }, origin, pid);
  // A process that claims the plain name at this moment will see this claim and back off.
  const owner = await heldFor(GIVING_WAY_MS_MAX, () => ownerOf({ service, number: undefined }));
  if (owner === undefined) return claim;
  claim.release();
  throw new CellError(
    "ALREADY_EXISTS",
    `${service} is already served by ${describeOwner(owner)}, outside of the nucleus. Stop that process, ` +
      "or deploy under another name with --name.",
    { data: { service } },
  );
}

/**
 * Adopts the claim that the parent process holds and passed down as an open file (in the child's `stdio`). The parent
 * keeps the name when this process exits. The lock file shows the parent's pid, because that is the process to stop.
 */
export function inheritClaim(name: string, lockFd: number): Claim {
  const id = { service: name, number: undefined };
  const paths = namePaths(runDirectory(), formatInstanceId(id));
  removeSocket(paths.socket);
  const claim = new HeldClaim(id, paths, lockFd, "inherited", undefined);
  // If `run/` was emptied, other processes cannot find the parent's lock, so take a new one.
  claim.retake();
  return claim;
}

/**
 * Resumes the claim that this process held before `exec`, whose lock is still open as `lockFd`. Returns undefined if
 * that is not the lock of `name`.
 */
export function resumeClaim(name: string, lockFd: number): Claim | undefined {
  const id = { service: name, number: undefined };
  const paths = namePaths(runDirectory(), formatInstanceId(id));
  // These calls throw if `lockFd` is not an open descriptor.
  if (!orElse(() => isStillThere(lockFd, paths.lock) && tryLockExclusive(lockFd), false)) return undefined;
  return new HeldClaim(id, paths, lockFd, "owned", undefined);
}

async function take(id: InstanceId, origin?: InstanceOrigin, pid = process.pid): Promise<Claim> {
  const instance = formatInstanceId(id);
  const paths = namePaths(runDirectory(), instance);
  const lockFd = await lock(id, paths.lock);
  closingOnFailure(lockFd, () => {
    signLock(lockFd, { pid, ...origin, transports: TRANSPORTS_OFFERED, stages: true });
    removeSocket(paths.socket);
  });
  return new HeldClaim(id, paths, lockFd, "owned", origin);
}

async function lock(id: InstanceId, path: string): Promise<number> {
  for (let waitedMs = 0;; waitedMs += RETRY_MS) {
    const fd = openLocked(path, "create");
    if (typeof fd === "number") return fd;
    const pid = recordOf(path)?.pid;
    const isSigned = pid !== undefined && isAlive(pid);
    if (waitedMs >= (isSigned ? PROBE_MS_MAX : UNSIGNED_MS_MAX)) {
      throw alreadyServed(id, isSigned ? pid : undefined);
    }
    await Bun.sleep(RETRY_MS);
  }
}

/**
 * Returns the name's owner if `find` still reports one after `waitMs`, which rules out a process that holds the lock
 * only briefly. Waits longer if the pid in the lock file is dead, because a process may have been paused while it
 * tested that stale lock.
 */
async function heldFor(waitMs: number, find: () => NameOwner | undefined): Promise<NameOwner | undefined> {
  for (let waitedMs = 0;; waitedMs += RETRY_MS) {
    const found = find();
    if (found === undefined) return undefined;
    const isSigned = found.pid !== undefined && isAlive(found.pid);
    if (waitedMs >= (isSigned ? waitMs : Math.max(waitMs, UNSIGNED_MS_MAX))) return found;
    await Bun.sleep(RETRY_MS);
  }
}

function alreadyServed(id: InstanceId, pid: number | undefined): CellError {
  const { service, number } = id;
  const who = pid === undefined ? "a process that cannot be seen from here (a container?)" : `pid ${pid}`;
  const advice = number === undefined
    ? service === NUCLEUS
      ? "Talk to that one, or end it with cell down."
      : "Stop it, or give this one another name with --name."
    : "Each number is given to one instance.";
  return new CellError("ALREADY_EXISTS", `${formatInstanceId(id)} is already served by ${who}. ${advice}`, {
    data: { service, ...(pid === undefined ? {} : { pid }) },
  });
}

function describeOwner({ instance, pid }: NameOwner): string {
  return `${instance}${pid === undefined ? "" : ` (pid ${pid})`}`;
}
