import { realpathSync } from "node:fs";
import { join } from "node:path";
import { ANYONE, COMMAND_SERVICE, orElse, setBounded } from "../../../base/mod.ts";
import {
  inheritedMark,
  markAsSandboxed,
  markingCommand,
  markWithDescendants,
  processEntry,
  sandboxMarkOf,
} from "../../sys/mod.ts";
import { firstInstanceOf, idsIn, instanceOfProcess, servedNames } from "./name_owners.ts";
import { dataFolderNames } from "../data_disk.ts";
import { home } from "../home_paths.ts";
import { isAlive } from "./name_lock.ts";
import { isServiceName, NUCLEUS } from "./name_validation.ts";

/** The maximum number of ancestors to examine. A shell in a terminal has about six. */
const ANCESTORS_MAX = 64;
/** The pid of init. It adopts orphans, so it has not necessarily started its children. */
const REAPER = 1;
/**
 * The width of the service's hash in a process mark, the inherited number that identifies a service's descendants. A
 * 31-bit hash of the home precedes it.
 */
const SERVICE_BITS = 32n;
const HASHES_MAX = 4096;

/** Each connection from a sandbox is compared with the names of all services. */
const hashes = new Map<string, number>();

/**
 * Marks all future descendants of this process, including daemons, as belonging to `service`, whose code it is about to
 * run.
 */
export function markDescendants(service: string): void {
  // If marking fails, the chain of parents still identifies all descendants except orphans.
  markWithDescendants(markOfService(service));
}

/** Like `markDescendants`, for a worker in a sandbox: no process below it can drop or change this mark. */
export function markSandboxed(service: string): void {
  // A second, different mark would destroy the first, and the agent would refuse the worker.
  const given = markOfNewSandbox(service);
  markAsSandboxed(inheritedMark("self") === given ? given : markOfService(service));
}

/** The words that start a sandbox with the mark of `markSandboxed`, so that its first process has it too. */
export function markSandboxCommand(service: string): string[] {
  return markingCommand(markOfNewSandbox(service));
}

/**
 * The service in whose sandbox a process runs; undefined for a process outside of all sandboxes. The service is undefined if
 * the process has ended, is of another home, or has changed its mark. It is never the agent or a command.
 */
export function sandboxOfProcess(pid: number): { readonly service: string | undefined } | undefined {
  const sandbox = sandboxMarkOf(pid);
  if (sandbox === undefined) return undefined;
  const service = sandbox.mark === undefined ? serviceWithoutMark(pid) : serviceOfMark(sandbox.mark, pid);
  return { service: service === NUCLEUS ? undefined : service };
}

function serviceOfMark(mark: bigint, pid: number): string | undefined {
  const names = listedNames().filter((name) => hash(name) === Number(BigInt.asUintN(32, mark)));
  if (names.length === 1 && isOfThisHome(mark)) return names[0];
  // Confirm the service by its locks, because the mark's hashes are not conclusive: an author can choose a colliding
  // name, and two agents can spell one home in two ways.
  const service = serviceByLocks(pid);
  return names.find((name) => name === service);
}

/**
 * Returns the service of a sandboxed process that has no valid service mark. The mark is stored in a resource limit,
 * which may have been too low if this agent runs under a service of another home. In any other case the process has
 * tampered with the mark, and the result is undefined.
 */
function serviceWithoutMark(pid: number): string | undefined {
  const own = inheritedMark("self");
  return own === undefined || isOfThisHome(own) ? undefined : serviceByLocks(pid);
}

function serviceByLocks(pid: number): string | undefined {
  return firstInstanceOf([pid, ...ancestorsOf(pid)])?.service;
}

/**
 * Whether a mark belongs to this home. In a sandbox with its own mounts, symlinks in the home's path are not resolved.
 */
function isOfThisHome(mark: bigint): boolean {
  return [hashOfHome(), hashOfPath(home())].includes(Number(mark >> SERVICE_BITS));
}

/**
 * Returns the service on whose behalf a local process acts: the service that it serves or that started it, or
 * COMMAND_SERVICE for a user's command or script. Undefined if the process has ended, or is an orphan of a service that
 * is no longer known.
 *
 * Only information from the kernel is used: locks, parents and, for orphans, an inherited mark. The kernel reveals
 * nothing about a process in a sibling container, so that counts as a command.
 */
export function serviceOfProcess(pid: number): string | undefined {
  const sandbox = pid === 0 ? undefined : sandboxOfProcess(pid);
  if (sandbox !== undefined) return sandbox.service;
  const own = instanceOfProcess(pid);
  if (own !== undefined) return own.service;
  if (pid !== 0 && !isAlive(pid)) return undefined;
  const ancestor = firstInstanceOf(ancestorsOf(pid));
  // A process that the agent started, or adopted as a container's init, does not act as the agent.
  if (ancestor !== undefined && ancestor.service !== NUCLEUS) return ancestor.service;
  const mark = inheritedMark(pid);
  if (mark === undefined || mark >> SERVICE_BITS !== BigInt(hashOfHome())) return COMMAND_SERVICE;
  const serviceHash = Number(BigInt.asUintN(32, mark));
  // `ANYONE` comes first, so that a service with a colliding hash cannot lend its name to strangers.
  return [ANYONE, ...knownNames()].find((name) => hash(name) === serviceHash);
}

/** Returns the ancestors of a process, nearest first, without init. */
function ancestorsOf(pid: number): number[] {
  const ancestors: number[] = [];
  let entry = processEntry(pid);
  while (entry !== undefined && entry.parent > REAPER && ancestors.length < ANCESTORS_MAX) {
    const parent = processEntry(entry.parent);
    // A parent that ended this moment may have left its pid to a younger process.
    if (parent === undefined || parent.startTicks > entry.startTicks) break;
    ancestors.push(parent.pid);
    entry = parent;
  }
  return ancestors;
}

/**
 * Returns the names of the running services, and of all services that were ever deployed here, which their folders in
 * `data/` reveal.
 */
function knownNames(): string[] {
  return [...servedNames(), ...dataFolderNames().filter(isServiceName)];
}

/** Like `knownNames`, but without testing locks and without duplicates. */
function listedNames(): string[] {
  const running = orElse(() => idsIn(join(home(), "run")), []).map(({ service }) => service);
  return [...new Set([...running, ...dataFolderNames().filter(isServiceName)])];
}

function markOfService(service: string, homeHash = hashOfHome()): bigint {
  return BigInt(homeHash) << SERVICE_BITS | BigInt(hash(service));
}

/** The home's path stays unresolved, because the worker in the sandbox may not see the symlinks in it. */
function markOfNewSandbox(service: string): bigint {
  return markOfService(service, hashOfPath(home()));
}

/** Returns a hash that tells homes apart, because one home's agent may run under another home's service. */
function hashOfHome(): number {
  // Hash the unresolved path if the home does not exist. Such a home has no services to identify.
  return hashOfPath(orElse(() => realpathSync(home()), home()));
}

function hashOfPath(path: string): number {
  return hash(path) >>> 1;
}

/** Returns the first 32 bits of a text's SHA-256. */
function hash(text: string): number {
  const known = hashes.get(text);
  if (known !== undefined) return known;
  const value = new Bun.CryptoHasher("sha256").update(text).digest().readUInt32LE();
  setBounded(hashes, text, value, HASHES_MAX);
  return value;
}
