/** The thread of an `Interceptor`. Import it with `import()`, so that the compiled binary has it as a module of its own. */
import { constants } from "node:os";
import { errorCode, MS, SECOND, tolerating } from "../../base/mod.ts";
import {
  CallListener,
  describeCall,
  mayBeSynchronous,
  type Notification,
  SharedMappings,
  UNKNOWN_WRITE,
} from "../../host/sys/file_calls/mod.ts";
import { bootMs } from "../../host/sys/mod.ts";
import { AnswerPause } from "./answer_pause.ts";
import { SynchronousWrites } from "./synchronous_writes.ts";
import { DISK_FULL, WriteLogWriter } from "./write_log.ts";

/** The longest time in one system call, and the interval at which exited threads are looked for. */
const REVIEW_MS = SECOND;
/** How often the end of a hold is looked for. Most holds last less than a millisecond. */
const HOLD_POLL_MS = 0.1 * MS;
const PAUSE_POLL_MS = MS;
/** So many unknown writes come from a process that hides, and not from processes that were killed within a call. */
const HIDDEN_WRITES = 100;
/** After so many writes without a sync, one waits like a sync. More could overrun the agent's queue of file events. */
const UNSYNCED_WRITES_MAX = 2048;

/** This module's URL, valid in the compiled binary too. */
export const url: string = import.meta.url;

/** The only message to the thread. Its sender keeps the descriptor open until the thread has ended. */
export interface ListenerJob {
  readonly listenerFd: number;
  readonly folder: string;
  /** The memory of an `AnswerPause`. */
  readonly pause: SharedArrayBuffer;
  /** The memory of `InterceptorPorts.synchronousWrites`. */
  readonly synchronousWrites: SharedArrayBuffer | undefined;
}

/** A call that the receiver has to answer after `InterceptorPorts.durable`, or a line for the service's log. */
export type ListenerReport = { readonly id: bigint; readonly thread: number; readonly isMapping: boolean } | {
  readonly warning: string;
};

declare const self: Worker;

class CallRecorder {
  /** The calls that wait for the end of a hold. They are received at once, because until then a signal interrupts them. */
  readonly #held: Notification[] = [];
  readonly #mappings = new SharedMappings();
  #unknownWrites = 0;
  #unsyncedWrites = 0;

  constructor(
    private readonly listener: CallListener,
    private readonly log: WriteLogWriter,
    private readonly pause: AnswerPause,
    private readonly synchronousWrites: SynchronousWrites | undefined,
  ) {}

  run(): void {
    const held = this.#held;
    const sleeper = new Int32Array(new SharedArrayBuffer(4));
    for (let reviewAtMs = 0;;) {
      const isPaused = this.pause.isOn(bootMs());
      if (held.length > 0 && !isPaused && !this.log.isHeld) { for (const call of held.splice(0)) this.#handle(call); }
      const next = this.listener.next(held.length === 0 ? REVIEW_MS : isPaused ? PAUSE_POLL_MS : 0);
      if (next === "ended") return this.synchronousWrites?.endAll();
      if (next !== undefined) this.#handle(next);
      else if (held.length > 0 && !isPaused) Atomics.wait(sleeper, 0, 0, HOLD_POLL_MS);
      if (performance.now() < reviewAtMs) continue;
      reviewAtMs = performance.now() + REVIEW_MS;
      tolerating(DISK_FULL, () => this.log.review());
      this.synchronousWrites?.review();
    }
  }

  #handle(notification: Notification): void {
    tolerating(DISK_FULL, () => this.log.end(notification.thread));
    this.synchronousWrites?.end(notification.thread);
    try {
      if (notification.name.includes("sync")) this.#awaitCopies(notification, false);
      else if (/mmap|mprotect/.test(notification.name)) this.#recordMapping(notification);
      else this.#recordWrite(notification);
    } catch (error) {
      if (!DISK_FULL.includes(errorCode(error) ?? "")) throw error;
      this.listener.answer(notification.id, constants.errno.ENOSPC);
    }
  }

  #awaitCopies({ id, thread }: Notification, isMapping: boolean): void {
    this.#unsyncedWrites = 0;
    report({ id, thread, isMapping });
  }

  #recordMapping(notification: Notification): void {
    const { listener, log } = this;
    const { id, thread } = notification;
    const files = this.#mappings.madeWritable(notification);
    if (files.length === 0) return listener.answer(id);
    if (files.includes(UNKNOWN_WRITE)) return listener.answer(id, constants.errno.EACCES);
    if (!log.hasLog) return listener.answer(id, constants.errno.ENOSPC);
    for (const file of files) log.map(thread, file);
    this.#awaitCopies(notification, true);
  }

  #recordWrite(notification: Notification): void {
    const { listener, log, pause, synchronousWrites } = this;
    const { id, thread, name } = notification;
    const call = describeCall(notification);
    const nowMs = bootMs();
    if (call === undefined) return listener.answer(id);
    pause.onWrite(thread, nowMs);
    if (pause.isOn(nowMs) || log.isHeld) return void this.#held.push(notification);
    log.begin(thread, call);
    if (synchronousWrites !== undefined && mayBeSynchronous(notification)) synchronousWrites.begin(thread);
    // The result of this call shows in the file's size. Only the size before it was unknown.
    if (name === "truncate") log.end(thread);
    else if (call === UNKNOWN_WRITE && ++this.#unknownWrites === HIDDEN_WRITES) {
      report({ warning: "its writes are slow: the program hides its descriptors, so each changed file is read whole" });
    }
    if (++this.#unsyncedWrites < UNSYNCED_WRITES_MAX) listener.answer(id);
    else this.#awaitCopies(notification, false);
  }
}

function report(message: ListenerReport): void {
  self.postMessage(message);
}

if (!Bun.isMainThread) {
  self.onmessage = ({ data }: MessageEvent<ListenerJob>): void => {
    self.onmessage = null;
    using log = new WriteLogWriter(data.folder);
    if (!log.hasLog) {
      report({ warning: "the disk is nearly full, so writes are slow: each changed file is read whole" });
    }
    const synchronousWrites = data.synchronousWrites && new SynchronousWrites(data.synchronousWrites);
    new CallRecorder(new CallListener(data.listenerFd), log, new AnswerPause(data.pause), synchronousWrites).run();
  };
}
