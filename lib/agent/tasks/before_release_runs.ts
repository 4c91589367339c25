import { orElse, retryWithin, SECOND, toCellError } from "../../base/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import { LogFile, withoutSecrets } from "../../host/logs/mod.ts";
import { beforeReleaseOf, dataSettings, openingTimeMs, packageManifest, packagePath } from "../../package/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { LINES_SHOWN_MAX } from "../crash_log/mod.ts";
import { needsOwnFolder } from "../process/mod.ts";
import type { DeployedServices } from "../deployed/mod.ts";
import type { StoredRelease } from "../../state/mod.ts";
import { loadFileAdvice } from "../../worker/mod.ts";
import type { Task } from "./task.ts";
import type { StartedTask, Tasks } from "./task_table.ts";

/** How many characters from the end of a `before_release` hook's output are included in the deploy's error. */
const TAIL_LENGTH_MAX = 4000;
/** The retry delay after a result could not be stored, as on a full disk. */
const STORE_RETRY_MS = 5 * SECOND;
const INTERRUPTED = "was interrupted";

/** The operations of the supervisor that `BeforeReleaseRuns` uses. */
export interface BeforeReleaseHost {
  tell(service: string, level: "info" | "error", message: string): void;
  lacksImage(release: StoredRelease): boolean;
  /** Calls `onTimeout` when the machine has given a process `timeoutMs` to run. */
  setRunTimeout(pid: number, timeoutMs: number, onTimeout: () => void): Disposable;
  /**
   * Stores the result of a `before_release` hook, and lets the release start or aborts it. Throws like `StateStore`.
   */
  settle(service: string, release: StoredRelease, failure: string | undefined, restoreAt: Date | undefined): void;
}

/** Runs `before_release` for each release that is marked as due. An interrupted run leaves the mark, and so begins again. */
export class BeforeReleaseRuns {
  readonly #runs = new Map<string, { readonly release: StoredRelease; task?: Task }>();
  #marked = { revision: -1, services: [] as string[] };

  constructor(
    private readonly tasks: Tasks,
    private readonly deployed: DeployedServices,
    private readonly host: BeforeReleaseHost,
  ) {}

  /**
   * Starts the `before_release` hooks that are due, and stops those that no longer are. Cheap enough for every
   * heartbeat.
   */
  review(): void {
    const { revision } = this.deployed;
    if (revision !== this.#marked.revision) {
      const marked = this.deployed.all().filter(({ releases }) => releases.at(-1)?.marks.beforeRelease === "due");
      this.#marked = { revision, services: marked.map(({ name }) => name) };
    }
    for (const [service, { release, task }] of this.#runs) {
      if (task?.stopReason === undefined && !isSame(this.#dueOf(service), release)) task?.stop(INTERRUPTED);
    }
    for (const service of this.#marked.services) {
      const release = this.#dueOf(service);
      if (release === undefined || this.#runs.has(service) || this.host.lacksImage(release)) continue;
      this.#runs.set(service, { release });
      outsideCalls(() => void this.#run(service, release).then(() => (this.#runs.delete(service), this.review())));
    }
  }

  /** Returns the advice for a failure of this stored release, if its `before_release` has succeeded on this node. */
  adviceAfterSuccess(service: string, number: number): string | undefined {
    const release = this.deployed.release(service, number);
    const atMs = release?.marks.migrated?.restoreAtMs;
    return release?.marks.migrated && changedDataAdvice(service, atMs === undefined ? undefined : new Date(atMs));
  }

  #dueOf(service: string): StoredRelease | undefined {
    const stored = this.deployed.get(service);
    const release = stored?.releases.at(-1);
    if (this.tasks.isEnding || release?.marks.beforeRelease !== "due") return undefined;
    if (stored!.stopped && release.role === "active") return undefined;
    return release.marks.isLeased && this.tasks.fenceOf(service) === undefined ? undefined : release;
  }

  /** Runs one `before_release` command and stores its result. Never throws. */
  async #run(service: string, release: StoredRelease): Promise<void> {
    const { host } = this;
    const restoreAt = await this.tasks.restorePoint(service);
    for (let wait; (wait = this.tasks.startWait(service, release)) !== undefined;) await wait;
    if (!isSame(this.#dueOf(service), release)) return;
    const output = { tail: "" };
    let started: StartedTask | undefined;
    const failure = await Promise.try(async () => {
      const manifest = packageManifest(release.package);
      const { command, timeoutMs } = beforeReleaseOf(manifest)!;
      const { releases } = this.deployed.get(service)!;
      // A damaged package of an old release must not keep its successor from starting.
      const hasOwnFolder = releases.some((other) =>
        orElse(() => needsOwnFolder(other.package, release.package), false)
      );
      const hasOpenFiles = releases.every((one) =>
        orElse(() => dataSettings(packageManifest(one.package))?.openFiles, false)
      );
      started = this.tasks.start(service, release, { command, isBeforeRelease: true, hasOwnFolder, hasOpenFiles });
      const { task } = started;
      this.#runs.set(service, { release, task });
      host.tell(service, "info", "before_release runs");
      const overdue = `ran for more than ${timeoutMs / SECOND} s (before_release_timeout)`;
      using _timeout = host.setRunTimeout(task.pid, timeoutMs + openingTimeMs(manifest), () => task.stop(overdue));
      const exitCode = await follow(task, output);
      if (exitCode === 0) return void await started.copied();
      const { serviceFolders, writeAdvice } = await loadFileAdvice();
      const folders = serviceFolders(service, { path: packagePath(release.package), manifest });
      output.tail += `\n${writeAdvice(output.tail, folders) ?? ""}`;
      return `the command exited with code ${exitCode}`;
    }).catch((error: unknown) => toCellError(error).message);
    const isCut = this.tasks.isEnding || started?.hasLease() === false || started?.task.stopReason === INTERRUPTED;
    if (failure !== undefined && isCut) return host.tell(service, "info", `before_release ${INTERRUPTED}`);
    const headline = failure && `before_release has failed: ${failure}`;
    host.tell(service, headline ? "error" : "info", headline ?? "before_release has succeeded");
    const advice = failure !== undefined && started !== undefined ? changedDataAdvice(service, restoreAt) : undefined;
    if (advice !== undefined) host.tell(service, "info", advice);
    // The release may still be undone because of another node or service.
    else if (failure === undefined && restoreAt !== undefined) {
      host.tell(service, "info", rewindAdvice(service, restoreAt));
    }
    const details = lastLines(output.tail) + (advice === undefined ? "" : `\n${advice}`);
    const store = async (): Promise<void> => {
      const current = this.deployed.get(service)?.releases.find((one) => isSame(one, release));
      if (current !== undefined) host.settle(service, current, headline && headline + details, restoreAt);
    };
    await retryWithin(Infinity, store, (error) => {
      host.tell(service, "error", `storing the outcome of before_release: ${toCellError(error).message}`);
      return true;
    }, { intervalMs: STORE_RETRY_MS });
  }
}

/** Writes the task's output into its log, and keeps the end in `output`. Returns the exit code; throws like `Task.output`. */
async function follow(started: Task, output: { tail: string }): Promise<number> {
  await using task = started;
  task.stdin[Symbol.dispose]();
  const log = new LogFile(formatInstanceId(task.id));
  const decoders = { stdout: new TextDecoder(), stderr: new TextDecoder() };
  try {
    for await (const { kind, bytes } of task.output()) {
      const text = decoders[kind].decode(bytes, { stream: true });
      log.output(kind, text);
      output.tail = withoutSecrets(output.tail + text).slice(-TAIL_LENGTH_MAX);
    }
    return await task.ended;
  } finally {
    log.close();
  }
}

function changedDataAdvice(service: string, restoreAt: Date | undefined): string {
  const changed = "The data may have changed: the writes of before_release are not undone";
  return restoreAt === undefined ? changed : `${changed}. ${rewindAdvice(service, restoreAt)}`;
}

function rewindAdvice(service: string, restoreAt: Date): string {
  return "To rewind the data to the moment before it, and lose all later writes: " +
    `cell data restore ${service} --at ${restoreAt.toISOString()}`;
}

function lastLines(tail: string): string {
  const lines = Bun.stripANSI(tail).split(/[\r\n]+/).filter((line) => line.trim() !== "").slice(-LINES_SHOWN_MAX);
  return lines.length === 0 ? "" : `\nIts last lines:\n${lines.map((line) => `  ${line}`).join("\n")}`;
}

/**
 * Whether two releases are the same. It compares the creation time too, because numbers restart after a service is
 * removed.
 */
function isSame(one: StoredRelease | undefined, other: StoredRelease): boolean {
  return one?.number === other.number && one.createdAt.getTime() === other.createdAt.getTime();
}
