/**
 * Keeps jobs apart, and removes all that they leave. Tests clean up with `await using`, but a timeout or a signal skips that,
 * and agents are detached.
 *
 * As root, a job has its own processes, network, /tmp and /dev/shm, which the kernel removes with the job or with the runner.
 * Elsewhere it has its own TMPDIR, and its processes are found by that path in their environment.
 */
import {
  chmodSync,
  closeSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, normalize } from "node:path";
import { holdsWithin, orElse, SECOND, succeeds } from "../../lib/base/mod.ts";
import { tryLockExclusive } from "../../lib/host/sys/mod.ts";
import { ROOT } from "./checkout.ts";

/** The temporary folder of macOS has a long path, which leaves too little of a socket's 104 bytes. */
const PARENT = process.platform === "darwin" ? "/tmp" : tmpdir();
const PREFIX = "cell-job-";
const UNSHARE = "setpriv --pdeathsig KILL unshare --pid --ipc --mount --fork --kill-child --mount-proc".split(" ");
/** The longest wait for killed processes to end. */
const END_MS_MAX = 10 * SECOND;

/** Whether this user may make namespaces here. */
export const HAS_NAMESPACES: boolean = Bun.which("setpriv") !== null &&
  Bun.spawnSync([...UNSHARE, "--net", "bash", "-c", "ip link set lo up"], { stderr: "ignore" }).success;

/** The folder and the processes of one job. The end of its scope removes both. */
export class Isolation implements AsyncDisposable {
  readonly #folder = mkdtempSync(join(PARENT, PREFIX));
  /** The lock tells later runs that the folder's runner is alive. */
  readonly #lock = openSync(this.#folder, "r");
  #group: number | undefined;
  /** The job's temporary folder, as the runner sees it. */
  readonly outside: string = join(this.#folder, "tmp");
  /** The same folder, as the job sees it. */
  readonly inside: string;

  constructor(private readonly hasNamespaces: boolean = HAS_NAMESPACES) {
    tryLockExclusive(this.#lock);
    mkdirSync(this.outside);
    // Some tests run programs as another user.
    chmodSync(this.#folder, 0o711);
    chmodSync(this.outside, 0o1777);
    this.inside = hasNamespaces ? "/tmp" : this.outside;
  }

  /** Starts the job's command in a session of its own, so that Ctrl-C reaches only the runner. */
  spawn(command: readonly string[], { env, output, needsNetwork }: SpawnOptions): Bun.Subprocess {
    const isolate = [join(import.meta.dir, "isolate.sh"), this.outside, ...entriesToKeep(), "--"];
    const prefix = this.hasNamespaces ? [...UNSHARE, ...needsNetwork ? [] : ["--net"], ...isolate] : [];
    const child = Bun.spawn([...prefix, ...command], {
      env: { ...env, TMPDIR: this.inside },
      stdio: ["ignore", output, output],
      detached: true,
    });
    this.#group = child.pid;
    return child;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await holdsWithin(END_MS_MAX, () => this.#group === undefined || !kill(-this.#group));
    await removeJob(this.#folder);
    closeSync(this.#lock);
  }
}

/** How a job's command starts. */
export interface SpawnOptions {
  readonly env: Record<string, string | undefined>;
  readonly output: number | "inherit";
  readonly needsNetwork: boolean;
}

/** Removes the jobs of this user's runners that were killed with SIGKILL. */
export async function removeAbandonedJobs(): Promise<void> {
  for (
    const folder of readdirSync(PARENT).filter((name) => name.startsWith(PREFIX)).map((name) => join(PARENT, name))
  ) {
    // A folder without `tmp` may be so new that it is not locked yet.
    if (
      lstatSync(folder, { throwIfNoEntry: false })?.uid !== process.geteuid?.() || !existsSync(join(folder, "tmp"))
    ) continue;
    const lock = openSync(folder, "r");
    if (tryLockExclusive(lock)) await removeJob(folder);
    closeSync(lock);
  }
}

async function removeJob(folder: string): Promise<void> {
  await holdsWithin(END_MS_MAX, () => processesIn(folder).filter(kill).length === 0);
  // An interrupted test may have left a folder without write permission.
  Bun.spawnSync(["chmod", "-R", "u+rwX", folder]);
  rmSync(folder, { recursive: true, force: true });
}

/** The processes whose temporary folder or home is in `folder`. */
function processesIn(folder: string): number[] {
  const lines = existsSync("/proc/self/environ")
    ? readdirSync("/proc").filter((name) => /^\d+$/.test(name)).map((pid) => `${pid} ${environmentOf(pid)}`)
    : Bun.spawnSync(["ps", "-xwwE", "-o", "pid=,command="]).stdout.toString().split("\n");
  const variable = new RegExp(`(TMPDIR|HOME)=(/private)?${RegExp.escape(folder)}/`);
  return lines.filter((line) => variable.test(line)).map((line) => parseInt(line));
}

/** Empty for a process that has ended, or is another user's. */
function environmentOf(pid: string): string {
  return orElse(() => readFileSync(`/proc/${pid}/environ`, "utf8"), "");
}

/** Returns whether the process or group still existed. */
function kill(pid: number): boolean {
  return succeeds(() => process.kill(pid, "SIGKILL"));
}

/** The entries of /tmp that a job must still see, because they hold the project or a variable names them. */
function entriesToKeep(): string[] {
  const paths = [ROOT, process.execPath, ...Object.values(process.env)].join(":").split(":");
  const names = new Set(paths.flatMap((path) => /^\/tmp\/([^/]+)/.exec(normalize(path))?.[1] ?? []));
  return [...names].filter((name) => existsSync(join("/tmp", name)));
}
