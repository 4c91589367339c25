/**
 * Starts a process in the namespaces of a running bubblewrap sandbox. It takes nsenter, because a process with threads
 * cannot enter a user namespace.
 *
 * A normal user first enters the owner of the sandbox's IPC namespace. That user namespace is the outermost one even if
 * the sandbox has taken its IPC from another, so its capabilities open all the others.
 *
 * Each namespace is named by its file. With `--target`, nsenter 2.41 enters the target's namespaces before that of
 * `--user`, which a normal user may not.
 */
import { closeSync, openSync, statSync } from "node:fs";
import { orElse } from "../../base/mod.ts";
import { allPids, anonymousFile, effectiveUserId, processEntry } from "../sys/mod.ts";
import { namespaceAt, namespaceOf, openNamespace, openOwnerOfNamespace } from "../sys/namespaces/mod.ts";
import { ENTERED, type EntryOrder, FIRST_FILE } from "./landlock_launcher.ts";
import type { StoredSandbox } from "./running_sandbox_records.ts";
import type { Launch } from "./sandbox_plan.ts";
import { systemProgram } from "./system_programs.ts";

/** The namespaces besides that of users. nsenter refuses one that it is in already. */
const NSENTER_OPTIONS = { mnt: "--mount", pid: "--pid", ipc: "--ipc", uts: "--uts", net: "--net" } as const;

/** Whether this machine has the program with which sandboxes are entered. */
export function canEnterSandboxes(): boolean {
  return systemProgram("nsenter") !== null;
}

/**
 * Returns the launch of `enclose`, in the IPC namespace of the first of `sandboxes` that runs and has one. Undefined
 * without such a sandbox. PostgreSQL looks there for the shared memory of a running server when the pid in its lock
 * file means nothing, and without it starts a second server on the same files.
 */
export function shareIpc(sandboxes: readonly StoredSandbox[], enclose: () => Launch): Launch | undefined {
  for (const sandbox of canEnterSandboxes() ? sandboxes : []) {
    const opened = orElse(() => openIpcOf(sandbox), undefined);
    if (opened === undefined) continue;
    const launch = enclose();
    const [ipc, user] = opened.map((_, index) => pathOf(FIRST_FILE + launch.files.length + index));
    const options = [`--ipc=${ipc}`, ...user === undefined ? [] : [`--user=${user}`]];
    return { ...launch, command: [...nsenter(options), ...launch.command], files: [...launch.files, ...opened] };
  }
  return undefined;
}

/**
 * Returns the launch that runs `runner`, a command of this binary, in all namespaces of a worker, with the capabilities
 * that the worker of an image has. Throws if the worker has ended.
 */
export function enterSandbox(workerPid: number, runner: Launch): Launch {
  const { outer, inner, user } = openEntry(workerPid, runner.files.length);
  // At its usual path, a sandbox that has outlived an upgrade still shows the old binary.
  const binary = pathOf(FIRST_FILE + runner.files.length + 1);
  const command = [...outer, ...inner, binary, ...runner.command.slice(1)];
  return { ...runner, command, files: [...runner.files, user, openSync("/proc/self/exe", "r")] };
}

/** Whether the sandbox of a worker has this process's binary at `path`, and not the one from before an upgrade. */
export function hasOwnBinary(workerPid: number, path: string): boolean {
  const own = statSync("/proc/self/exe");
  const shown = statSync(`/proc/${workerPid}/root${path}`);
  return own.dev === shown.dev && own.ino === shown.ino;
}

/**
 * Like `enterSandbox`, without capabilities and under the seccomp filter. `launcher` is the command that calls
 * `launchConfined`. The variables travel as data, since `LD_PRELOAD` would run code before that. The sandbox must
 * `hasOwnBinary`: the service sees these processes, and through a binary from outside it would reach a writable mount.
 */
export function enterSandboxConfined(launcher: readonly string[], workerPid: number, runner: Launch): Launch {
  const { outer, inner, user } = openEntry(workerPid, 1);
  const order: EntryOrder = { env: runner.env, folder: runner.folder ?? "/" };
  return {
    command: [...outer, ...launcher, ENTERED, ...inner, ...runner.command],
    env: {},
    files: [anonymousFile(JSON.stringify(order)), user],
  };
}

/** The steps into a sandbox. */
interface Entry {
  /** The words that enter all namespaces, with every capability. */
  readonly outer: readonly string[];
  /** The words that go on into the worker's own user namespace, if that is another. */
  readonly inner: readonly string[];
  /** The user namespace that `outer` enters. It has to follow the launch's other files. */
  readonly user: number;
}

function openEntry(workerPid: number, filesBefore: number): Entry {
  const kinds = Object.keys(NSENTER_OPTIONS) as (keyof typeof NSENTER_OPTIONS)[];
  const others = kinds.filter((kind) => namespaceOf(workerPid, kind) !== namespaceOf("self", kind));
  const workersUsers = namespaceOf(workerPid, "user");
  const user = effectiveUserId() === 0 ? openNamespace(workerPid, "user") : openOwnerOfNamespace(workerPid, "ipc");
  const options = others.map((kind) => `${NSENTER_OPTIONS[kind]}=/proc/${workerPid}/ns/${kind}`);
  return {
    outer: nsenter([`--user=${pathOf(FIRST_FILE + filesBefore)}`, ...options]),
    inner: namespaceAt(user) === workersUsers ? [] : nsenter(["--user=/proc/1/ns/user"]),
    user,
  };
}

/** Opens a sandbox's IPC namespace and, for a normal user, its owner. Undefined or throws if the sandbox has none. */
function openIpcOf({ launcher }: StoredSandbox): number[] | undefined {
  if (processEntry(launcher.pid)?.startTicks !== launcher.startTicks) return undefined;
  const own = namespaceOf("self", "ipc");
  const pid = allPids().find((pid) => processEntry(pid)?.parent === launcher.pid && namespaceOf(pid, "ipc") !== own);
  if (pid === undefined) return undefined;
  using undo = new DisposableStack();
  const ipc = undo.adopt(openNamespace(pid, "ipc"), closeSync);
  const opened = effectiveUserId() === 0 ? [ipc] : [ipc, openOwnerOfNamespace(pid, "ipc")];
  undo.move();
  return opened;
}

function nsenter(options: readonly string[]): string[] {
  return [systemProgram("nsenter")!, ...options, "--preserve-credentials", "--"];
}

function pathOf(fd: number): string {
  return `/proc/self/fd/${fd}`;
}
