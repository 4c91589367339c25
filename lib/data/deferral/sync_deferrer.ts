import { realpathSync } from "node:fs";
import { SyncPermit } from "../../host/home/mod.ts";
import { CommitLoad, type Round } from "./commit_load.ts";
import type { DeferralJob } from "./deferring_thread.ts";

/** The runtime's own class. A worker later replaces it with one that prepares threads for the service's code. */
const Thread = Worker;

/** The dependencies of a `SyncDeferrer`. */
export interface DeferrerPorts {
  readonly service: string;
  /** The data folder. */
  readonly folder: string;
  /** The patterns of `[cell.data] exclude`. */
  readonly exclude: readonly string[];
  log(line: string): void;
  /** Ends this process. Without the thread, each of its syncs fails. */
  exit(): void;
}

/** Asks for the `SyncPermit` while this process's commits queue up, and starts the thread that uses it. For the main thread. */
export class SyncDeferrer {
  readonly #load = new CommitLoad(performance.now());
  readonly #permit: SyncPermit;
  #hasTried = false;
  #cannotIntercept = false;

  constructor(private readonly ports: DeferrerPorts) {
    this.#permit = new SyncPermit(ports.service);
  }

  /** Call it for each round of the gate. */
  async onRound(round: Round): Promise<void> {
    if (this.#cannotIntercept || !this.#load.isWorthDeferring(round, performance.now())) return;
    this.#permit.ask();
    // The filter cannot be removed, and slows the syncs that do run. So a service without two followers never gets it.
    if (this.#hasTried || !this.#permit.isGranted) return;
    this.#hasTried = true;
    await this.#intercept().catch(() => this.#cannotIntercept = true);
  }

  /** Throws if this machine does not allow the filter. */
  async #intercept(): Promise<void> {
    const { service, folder, exclude, log, exit } = this.ports;
    const { installOwnSyncFilter } = await import("../../host/sys/file_calls/mod.ts");
    const { url } = await import("./deferring_thread.ts");
    const listenerFd = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
    using undo = new DisposableStack();
    const thread = undo.adopt(new Thread(url, { smol: true } as WorkerOptions), (one) => one.terminate());
    thread.postMessage({ service, folder: realpathSync(folder), exclude, listenerFd } satisfies DeferralJob);
    // The filter may block this thread at once, so the other one has to run before it.
    await new Promise((resolve, reject) => {
      thread.onmessage = resolve;
      thread.onerror = reject;
    });
    Atomics.store(listenerFd, 0, installOwnSyncFilter());
    Atomics.notify(listenerFd, 0);
    undo.move();
    thread.onerror = ({ message }): void => {
      log(`error: the service is ended, because its syncs cannot be answered: ${message}`);
      exit();
    };
    (thread as Bun.Worker).unref();
  }
}
