import { closeSync, readFileSync } from "node:fs";
import { CellError, holdsWithin, MS, retryWithin, toCellError } from "../../base/mod.ts";
import type { Launch } from "../../host/sandbox/mod.ts";
import { CallListener, canInterceptChildren } from "../../host/sys/file_calls/mod.ts";
import { bootMs, isHungUp, isReadableWithin, receiveDescriptors, socketPair } from "../../host/sys/mod.ts";
import { AnswerPause } from "./answer_pause.ts";
import type { ListenerJob, ListenerReport } from "./listener_thread.ts";
import { throughLauncher } from "./launcher.ts";
import { isRecovering } from "./pid_files.ts";
import type { SynchronousWrites } from "./synchronous_writes.ts";

/** The runtime's own class. A worker later replaces it with one that prepares threads for the service's code. */
const Thread = Worker;
const LAUNCH_POLL_MS = 5 * MS;

/** The dependencies of an `Interceptor`. */
export interface InterceptorPorts {
  /** The data folder. */
  readonly folder: string;
  /** The command that calls `runLauncher`. */
  readonly launcher: readonly string[];
  /** Resolves when the copies have all earlier writes that can be copied. */
  durable(): Promise<void>;
  /** Called before `durable` if a program is about to map a file for writing, which causes no file event. */
  readonly onMapping?: () => void;
  /** Counts the programs' writes with `O_DSYNC` and the like. Finding them costs each write three system calls. */
  readonly synchronousWrites?: SynchronousWrites | undefined;
  log(line: string): void;
  /** Ends this process and its programs. Without a listener each of their writes fails, while a port stays open. */
  exit(): void;
}

/** Records the writes of the programs that this process starts, and makes their syncs wait for the copies. */
export class Interceptor {
  readonly #pause = new AnswerPause();
  #isStalled = false;

  constructor(private readonly ports: InterceptorPorts) {}

  /** Whether `wrap` works on this machine. Throws if the launcher cannot start. */
  static isSupported(launcher: readonly string[]): boolean {
    return canInterceptChildren(launcher) && hasOwnProc();
  }

  /** Whether the program says that it is still recovering, although its port may be open. */
  isRecovering(): boolean {
    return isRecovering(this.ports.folder);
  }

  /** Call it for each output of the programs. See `AnswerPause`. */
  onOutput(): void {
    this.#pause.onAnswer(bootMs());
  }

  /**
   * Returns a launch of the same program under the filter. The caller must close its files. Throws if /proc has
   * other pids than the notifications.
   */
  wrap(launch: Launch): Launch {
    if (!hasOwnProc()) {
      throw new CellError("FAILED_PRECONDITION", "open_files needs the /proc of this process's own pid namespace");
    }
    const { launcher, log, exit } = this.ports;
    const [ours, theirs] = socketPair();
    this.#serve(ours).catch((error: unknown) => {
      log(`error: the program is ended, because its writes cannot be recorded: ${toCellError(error).message}`);
      exit();
    });
    return throughLauncher(launcher, launch, theirs);
  }

  /** Resolves when the program and its descendants have ended. Rejects if the listener ends before them. */
  async #serve(socket: number): Promise<void> {
    using files = new DisposableStack();
    files.adopt(socket, closeSync);
    await holdsWithin(Infinity, () => isReadableWithin(socket, 0), { intervalMs: LAUNCH_POLL_MS });
    const [listenerFd] = receiveDescriptors(socket)!.descriptors;
    // A launcher that has failed has printed its reason.
    if (listenerFd === undefined) return;
    const listener = new CallListener(files.adopt(listenerFd, closeSync));
    const { url } = await import("./listener_thread.ts");
    const thread = new Thread(url, { smol: true } as WorkerOptions);
    const { folder, synchronousWrites } = this.ports;
    const job = { listenerFd, folder, pause: this.#pause.memory, synchronousWrites: synchronousWrites?.memory };
    thread.postMessage(job satisfies ListenerJob);
    const onReport = async (data: ListenerReport): Promise<void> => {
      if ("warning" in data) return this.ports.log(`warn: ${data.warning}`);
      const beganAtMs = bootMs();
      if (data.isMapping) this.ports.onMapping?.();
      await retryWithin(Infinity, () => files.disposed ? Promise.resolve() : this.#sync(), () => true);
      this.#pause.onSynced(data.thread, beganAtMs, bootMs());
      if (!files.disposed) listener.answer(data.id);
    };
    await new Promise((resolve, reject) => {
      thread.onmessage = ({ data }: MessageEvent<ListenerReport>): void => void onReport(data).catch(reject);
      thread.addEventListener("close", resolve);
      thread.onerror = ({ message }): void => reject(new Error(message));
    });
    if (!isHungUp(listenerFd)) throw new CellError("INTERNAL", "the thread that records them has ended");
  }

  async #sync(): Promise<void> {
    try {
      await this.ports.durable();
      if (this.#isStalled) this.ports.log("the program's syncs go on");
      this.#isStalled = false;
    } catch (error) {
      if (!this.#isStalled) this.ports.log(`warn: the program's syncs wait: ${toCellError(error).message}`);
      this.#isStalled = true;
      throw error;
    }
  }
}

function hasOwnProc(): boolean {
  // This line has a further pid for each namespace between that of /proc and this process's.
  return !/^NSpid:\t\d+\t/m.test(readFileSync("/proc/self/status", "latin1"));
}
