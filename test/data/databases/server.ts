import { closeSync, openSync, readFileSync } from "node:fs";
import { tolerating } from "../../../lib/base/mod.ts";
import { OutputGate } from "../../../lib/data/gate/output_gate.ts";
import { TrustingGate } from "../../../lib/data/gate/trusting_gate.ts";
import { Interceptor, removePidFiles, SynchronousWrites } from "../../../lib/data/intercept/mod.ts";
import { LAUNCHER } from "../../../lib/data/intercept/testing/mod.ts";
import { WriteWatch } from "../../../lib/data/watch/mod.ts";
import type { WriteCoverage } from "../../../lib/service/agent_api/mod.ts";
import { ENV } from "./programs/database.ts";

/** Runs a program as a normal user in its own eyes, and as pid 1, so that one signal kills all its processes. */
export const ISOLATED: readonly string[] = [
  "unshare",
  "--map-user=65534",
  "--map-group=65534",
  "--ipc",
  "--pid",
  "--kill-child",
];

const COVERED: WriteCoverage = { hasFollowers: true, uncovered: null };

/** A database, as a worker runs it. Its answers do not pass the gate by themselves. */
export class Server implements AsyncDisposable {
  readonly gate: OutputGate;
  /** The gate of `trust_fsync`. */
  readonly trustingGate: TrustingGate;
  readonly #process: Bun.Subprocess;
  readonly #watch: WriteWatch;

  constructor(
    folder: string,
    command: readonly string[],
    logPath: string,
    sync: () => Promise<void>,
    isIntercepted: boolean,
  ) {
    removePidFiles(folder);
    const watch = this.#watch = new WriteWatch(folder, [], isIntercepted);
    const gate = this.gate = new OutputGate("ledger", {
      hasChanged: () => watch.hasChanged(),
      hasLease: () => true,
      isSoleCopy: () => false,
      sync: () => sync().then(() => COVERED),
      syncBlocking: () => COVERED,
    });
    const synchronousWrites = new SynchronousWrites();
    this.trustingGate = new TrustingGate(gate, {
      hasSynchronousWrite: () => synchronousWrites.hasNew(),
      hasLease: () => true,
    });
    const interceptor = new Interceptor({
      folder,
      launcher: LAUNCHER,
      durable: () => gate.arrived(),
      onMapping: () => gate.onMapping(),
      synchronousWrites,
      log: (line) => line.startsWith("error") && console.error(line),
      // After a power cut, the disk refuses the record of a last write. At other times the clients notice the end.
      exit: () => void this.kill(),
    });
    const plain = { command: [...ISOLATED, ...command], env: ENV, files: [], folder };
    const launch = isIntercepted ? interceptor.wrap(plain) : plain;
    const log = openSync(logPath, "w");
    this.#process = Bun.spawn([...launch.command], {
      cwd: folder,
      env: launch.env,
      stdio: ["ignore", log, log, ...launch.files],
    });
    for (const fd of [log, ...launch.files]) closeSync(fd);
  }

  get hasEnded(): boolean {
    return (this.#process.exitCode ?? this.#process.signalCode) !== null;
  }

  /** Signals the program's first process. Returns false if there is none. */
  signal(name: NodeJS.Signals): boolean {
    const { pid } = this.#process;
    return !this.hasEnded && tolerating(["ENOENT", "ESRCH"], () => {
          const child = Number(readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8"));
          return child > 0 && process.kill(child, name);
        }) === true;
  }

  /** Resolves when all its processes are gone. */
  async kill(): Promise<void> {
    if (!this.signal("SIGKILL")) this.#process.kill("SIGKILL");
    await this.#process.exited;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    this.#watch[Symbol.dispose]();
  }
}
