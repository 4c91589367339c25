import { realpathSync } from "node:fs";
import { join } from "node:path";
import { COMMAND_SERVICE } from "../../../base/mod.ts";
import {
  inheritedMark,
  markAsSandboxed,
  markWithDescendants,
  namesIfReadable,
  processEntry,
  sandboxMarkOf,
} from "../../sys/mod.ts";
import { firstInstanceOf, idsOf, instanceOfProcess, servedNames } from "./name_owners.ts";
import { home } from "../home_paths.ts";
import { isAlive } from "./name_lock.ts";
import { isServiceName, NUCLEUS } from "./name_validation.ts";

/** Processes above one another that are looked at: a shell in a terminal has about six. */
const ANCESTORS_MAX = 64;
/** The process that takes over orphans: what is below it need not have been started by it. */
const REAPER = 1;
/** Below the 31 bits of a mark that say which home are 32 that say which service. */
const SERVICE_BITS = 32n;

/**
 * Makes everything that this process starts from now on count as `service`, whose code it is about to run: shells, commands,
 * daemons, and what those start.
 */
export function markDescendants(service: string): void {
  // Where there is no mark, parents tell: that is all but orphans.
  markWithDescendants(markOfService(service));
}

/** Like `markDescendants`, for a worker in a sandbox: no process below it can drop or change this mark. */
export function markSandboxed(service: string): void {
  markAsSandboxed(markOfService(service));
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
  // An author can choose a name with the hash of another one, and two agents can spell one home in two ways.
  const service = serviceByLocks(pid);
  return names.find((name) => name === service);
}

/** Below a service of another home, a worker may find its limit too low for its mark. Elsewhere it has spoilt the mark. */
function serviceWithoutMark(pid: number): string | undefined {
  const own = inheritedMark("self");
  return own === undefined || isOfThisHome(own) ? undefined : serviceByLocks(pid);
}

function serviceByLocks(pid: number): string | undefined {
  return firstInstanceOf([pid, ...ancestorsOf(pid)])?.service;
}

/** In a sandbox with a view of its own, the path of the home has no links in it. */
function isOfThisHome(mark: bigint): boolean {
  return [hashOfHome(), hashOfPath(home())].includes(Number(mark >> SERVICE_BITS));
}

/**
 * Which service a process of this machine speaks for: the one that it serves or that started it, COMMAND_SERVICE for a person's
 * command or script; undefined of a process that has ended, and of one that a service has left behind whose name is
 * forgotten.
 *
 * The kernel's word counts, never what the process says of itself: locks, parents, and for orphans an inherited mark. Of a
 * process in a container beside this one the kernel tells nothing, and it counts as a command.
 */
export function serviceOfProcess(pid: number): string | undefined {
  const sandbox = pid === 0 ? undefined : sandboxOfProcess(pid);
  if (sandbox !== undefined) return sandbox.service;
  const own = instanceOfProcess(pid);
  if (own !== undefined) return own.service;
  if (pid !== 0 && !isAlive(pid)) return undefined;
  const ancestor = firstInstanceOf(ancestorsOf(pid));
  // What the agent has started, or taken over as the first process of a container, is not the agent.
  if (ancestor !== undefined && ancestor.service !== NUCLEUS) return ancestor.service;
  const mark = inheritedMark(pid);
  if (mark === undefined || mark >> SERVICE_BITS !== BigInt(hashOfHome())) return COMMAND_SERVICE;
  const serviceHash = Number(BigInt.asUintN(32, mark));
  return knownNames().find((name) => hash(name) === serviceHash);
}

/** The processes above one, the nearest first, without the one that takes over orphans. */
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

/** Services that run, and those that were ever deployed here: each has a folder for its data. */
function knownNames(): string[] {
  return [...servedNames(), ...filesIn("data").filter(isServiceName)];
}

/** The same without a look at any lock, and each name once. */
function listedNames(): string[] {
  const running = idsOf(filesIn("run")).map(({ service }) => service);
  return [...new Set([...running, ...filesIn("data").filter(isServiceName)])];
}

function filesIn(folder: "data" | "run"): string[] {
  // Neither is there before the first deployment, nor in a sandbox.
  return namesIfReadable(join(home(), folder));
}

function markOfService(service: string): bigint {
  return BigInt(hashOfHome()) << SERVICE_BITS | BigInt(hash(service));
}

/** Differs between homes: one home's agent may run below another one's service. */
function hashOfHome(): number {
  let path = home();
  try {
    path = realpathSync(path);
  } catch {
    // A home that is not there has no services either.
  }
  return hashOfPath(path);
}

function hashOfPath(path: string): number {
  return hash(path) >>> 1;
}

/** 32 bits. */
function hash(text: string): number {
  return new Bun.CryptoHasher("sha256").update(text).digest().readUInt32LE();
}
