import { closeSync } from "node:fs";
import { CellError, MS, SECOND } from "../../../base/mod.ts";
import { tryLockExclusive } from "../../sys/mod.ts";
import { type Claim, HeldClaim, type InstanceOrigin } from "./held_claim.ts";
import { type NameOwner, ownerOf, ownersOf } from "./name_owners.ts";
import { runDirectory } from "../home_paths.ts";
import { formatInstanceId, type InstanceId } from "./instance_id.ts";
import { isAlive, isStillThere, namePaths, openLocked, recordOf, removeSocket, signLock } from "./name_lock.ts";
import { NUCLEUS } from "./name_validation.ts";
import { currentStage } from "../own_stage.ts";

/**
 * How clients can reach an owner, as its lock file says. A server of an earlier version says nothing there and takes the
 * request to move a connection for a broken protocol, so clients do not ask it.
 */
export const TRANSPORTS_OFFERED: readonly string[] = ["uds", "shm"];
/** Somebody who only looks whether a lock is held has it for some microseconds: this long it is tried again. */
const PROBE_MS_MAX = 20 * MS;
/** How long a lock is tried whose signer is not alive: the owner took it this very moment and has yet to sign it. */
const UNSIGNED_MS_MAX = 2 * SECOND;
/** Whoever takes a name looks for instances for `PROBE_MS_MAX`; one that has found some is gone well before this. */
const GIVING_WAY_MS_MAX = 500 * MS;
/** Between two probes. The times above are counted in probes: a process that the machine kept from running did not wait. */
const RETRY_MS = 2 * MS;

/**
 * Takes a service's name for this process. Of several that try at the same instant exactly one gets it, since the kernel
 * grants the lock. Throws ALREADY_EXISTS, which says who holds the name and what to do, also while instances of the
 * service are deployed: callers would reach now the one, now the others.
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
 * Takes the place of an instance of a deployed service for the process `pid`. Throws ALREADY_EXISTS when it is taken, or when
 * somebody serves the whole name by himself.
 */
export async function claimInstance(
  service: string,
  number: number,
  origin: InstanceOrigin,
  pid: number = process.pid,
): Promise<Claim> {
  const claim = await take({ service, number }, origin, pid);
  // Whoever takes the name at this very instant sees this claim and gives the name up again.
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
 * The claim that the parent process holds and gave to this one as an open file (`stdio` of the child). The parent keeps
 * the name when this process ends, and its pid is the one that others are told: it is the one to stop.
 */
export function inheritClaim(name: string, lockFd: number): Claim {
  const id = { service: name, number: undefined };
  const paths = namePaths(runDirectory(), formatInstanceId(id));
  removeSocket(paths.socket);
  const claim = new HeldClaim(id, paths, lockFd, "inherited", undefined);
  // Where somebody has emptied `run/`, the parent's lock is one that nobody finds.
  claim.retake();
  return claim;
}

/**
 * The claim that the program before this one in the same process held: the lock is still open as `lockFd`. Undefined when
 * that is not the lock of `name`.
 */
export function resumeClaim(name: string, lockFd: number): Claim | undefined {
  const id = { service: name, number: undefined };
  const paths = namePaths(runDirectory(), formatInstanceId(id));
  try {
    if (!isStillThere(lockFd, paths.lock) || !tryLockExclusive(lockFd)) return undefined;
  } catch {
    // It is not an open file.
    return undefined;
  }
  return new HeldClaim(id, paths, lockFd, "owned", undefined);
}

async function take(id: InstanceId, origin?: InstanceOrigin, pid = process.pid): Promise<Claim> {
  const instance = formatInstanceId(id);
  const paths = namePaths(runDirectory(), instance);
  const lockFd = await lock(id, paths.lock);
  try {
    signLock(lockFd, { pid, ...origin, transports: TRANSPORTS_OFFERED, stages: true });
    removeSocket(paths.socket);
  } catch (error) {
    closeSync(lockFd);
    throw error;
  }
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
 * Who is still found after `waitMs`: whoever only looks, or gives way, is gone by then. A lock whose signer is not alive
 * is held by somebody who looks at what a crash has left, and who may be kept from running meanwhile.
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
