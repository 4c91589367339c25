import { mkdirSync } from "node:fs";
import { anonymousFile, canMount, type Capability, LANDLOCK_ALL_THREADS_ABI, landlockAbi } from "../sys/mod.ts";
import { isWithin } from "./allowed_path_checks.ts";
import { guardsDevices } from "./device_guard.ts";
import { landlockGrants, type PathRule, withoutLinks } from "./landlock_grants.ts";
import { type LaunchOrder, SIGNALS_ONLY } from "./landlock_launcher.ts";
import { mountingLauncher } from "./launcher_mounts.ts";
import type { Confiner, Launch, SandboxPlan } from "./sandbox_plan.ts";
import { temporaryFolderOf } from "./running_sandbox_records.ts";

const SIGNALS_ABI = 6;
const SHARED_MEMORY = "/dev/shm";

/** The protections that later versions of Landlock have added. */
const ADDITIONS = [
  { abi: 3, linux: "6.2", protects: "truncating files" },
  { abi: SIGNALS_ABI, linux: "6.12", protects: "signals and abstract sockets" },
] as const;

/**
 * The extra Landlock rules for a sandbox that sees only the listed paths. They cover the system paths that bubblewrap
 * would mount afresh. Landlock itself hides the private parts of other processes in /proc.
 */
const OWN_VIEW: readonly PathRule[] = [
  ["/proc", "read"],
  ["/sys/devices/system/cpu", "read"],
  ["/sys/fs/cgroup", "read"],
  ...["null", "zero", "full", "random", "urandom"].map((name): PathRule => [`/dev/${name}`, "write"]),
];
/**
 * The base Landlock rules for a sandbox that sees the whole machine. Control groups are read-only, because a worker
 * could otherwise change other workers' limits.
 */
const MACHINE_VIEW: readonly PathRule[] = [["/", "write"], ["/sys/fs/cgroup", "read"]];

/**
 * The capabilities that a root service keeps in the view "machine", for low ports and other users' files. None lets it
 * inspect another process.
 */
const ROOT_KEEPS: readonly Capability[] = [
  "chown",
  "dac_override",
  "fowner",
  "fsetid",
  "kill",
  "setgid",
  "setuid",
  "net_bind_service",
  "net_raw",
];

/** Confines a worker by Landlock and seccomp. `launcher` is the command that calls `launchConfined`. */
export function landlockConfiner(launcher: readonly string[]): Confiner {
  return {
    problem: () => landlockAbi() > 0 ? undefined : "this kernel has no Landlock, or has it switched off",
    boundsTemporaryFiles: () => true,
    wrap: (plan, worker) => wrap(launcher, plan, worker),
  };
}

/**
 * Prefixes `command` with a launcher that keeps it from signalling other processes. Returns it unchanged if Landlock
 * cannot do that, or if the worker can do it itself with `scopeOwnSignals`.
 */
export function withSignalsScoped(launcher: readonly string[], command: readonly string[]): readonly string[] {
  const abi = landlockAbi();
  return abi >= SIGNALS_ABI && abi < LANDLOCK_ALL_THREADS_ABI ? [...launcher, SIGNALS_ONLY, ...command] : command;
}

/** Returns the protections that this Landlock version lacks, each with the Linux version that adds it. */
export function landlockGaps(abi: number = landlockAbi()): string[] {
  return ADDITIONS.filter((addition) => abi < addition.abi).map(({ protects, linux }) =>
    `${protects} (Linux ${linux})`
  );
}

/**
 * Wraps a worker's command in the launcher. The variables are passed in a file, because `LD_PRELOAD` or `BUN_OPTIONS`
 * would run code in the launcher before it is confined.
 */
function wrap(launcher: readonly string[], plan: SandboxPlan, worker: Launch): Launch {
  const seesMachine = plan.view === "machine";
  const temporary = temporaryFolder(plan, worker);
  // The capabilities of a user namespace serve only the mounts.
  const hasUserNamespace = plan.mounts !== undefined && !canMount();
  const order: LaunchOrder = {
    grants: [
      ...sharedMemoryGrants(plan),
      ...landlockGrants([
        ...seesMachine ? MACHINE_VIEW : OWN_VIEW,
        ...(plan.list ?? []).map((path): PathRule => [path, "list"]),
        ...plan.hidden.map((path): PathRule => [path, "none"]),
        ...plan.read.map((path): PathRule => [path, "read"]),
        ...[...plan.write, ...Object.values(temporary)].map((path): PathRule => [path, "write"]),
      ]),
    ],
    allowsTcp: plan.network === "all",
    reachesOutside: plan.reachesOutside,
    capabilities: seesMachine && !hasUserNamespace ? ROOT_KEEPS : [],
    mounts: plan.mounts ?? [],
    guardsDevices: guardsDevices(plan.view),
    // Git fails on a /etc/gitconfig that it can see and not read.
    env: {
      ...!seesMachine && !plan.read.includes("/etc/gitconfig") && { GIT_CONFIG_NOSYSTEM: "1" },
      ...worker.env,
      ...temporary,
    },
  };
  const files = [...worker.files, anonymousFile(JSON.stringify(order))];
  const start = hasUserNamespace ? mountingLauncher(launcher) : launcher;
  return { command: [...start, String(2 + files.length), ...worker.command], env: {}, files };
}

/**
 * Lets the owner's service create POSIX semaphores, which Python's `multiprocessing` needs. All programs share the
 * folder, so the service may not list it.
 */
function sharedMemoryGrants({ view, isInstalled, hidden }: SandboxPlan): LaunchOrder["grants"] {
  const isClosed = view === "machine" || isInstalled ||
    hidden.some((place) => isWithin(place, withoutLinks(SHARED_MEMORY)));
  return isClosed ? [] : [{ path: SHARED_MEMORY, access: "unlisted" }];
}

/**
 * Creates a private TMPDIR if needed. Landlock cannot give a worker its own /tmp, and allows no new files in a /tmp
 * that contains a hidden path.
 */
function temporaryFolder({ view, hidden, ownFolder }: SandboxPlan, { env }: Launch): { TMPDIR?: string } {
  const shared = `${withoutLinks(env["TMPDIR"] ?? "/tmp")}/`;
  if (view === "machine" && !hidden.some((path) => withoutLinks(path).startsWith(shared))) return {};
  const TMPDIR = temporaryFolderOf(ownFolder);
  mkdirSync(TMPDIR, { recursive: true, mode: 0o700 });
  return { TMPDIR };
}
