/** The thread of an `Interceptor`. Import it with `import()`, so that the compiled binary has it as a module of its own. */
import { constants } from "node:os";
import { errorCode, MS, SECOND, tolerating } from "../../base/mod.ts";
import { CallListener, describeCall, type Notification, UNKNOWN_WRITE } from "../../host/sys/file_calls/mod.ts";
import { WriteLogWriter } from "./write_log.ts";

/** The longest time in one system call, and the interval at which exited threads are looked for. */
const REVIEW_MS = SECOND;
/** How often the end of a hold is looked for. Most holds last less than a millisecond. */
const HOLD_POLL_MS = 0.1 * MS;
/** So many unknown writes come from a process that hides, and not from processes that were killed within a call. */
const HIDDEN_WRITES = 100;
/** On a file system that copies on write, even the log needs room. */
const DISK_FULL = ["ENOSPC", "EDQUOT"];

/** This module's URL, valid in the compiled binary too. */
export const url: string = import.meta.url;

/** The only message to the thread. Its sender keeps the descriptors open until the thread has ended. */
export interface ListenerJob {
  readonly listenerFd: number;
  readonly logFd: number;
}

/** A call that the receiver has to answer after `InterceptorPorts.durable`, or a line for the service's log. */
export type ListenerReport = { readonly id: bigint; readonly isForced: boolean } | { readonly warning: string };

declare const self: Worker;

class CallRecorder {
  /** The calls that wait for the end of a hold. They are received at once, because until then a signal interrupts them. */
  readonly #held: Notification[] = [];
  #unknownWrites = 0;

  constructor(private readonly listener: CallListener, private readonly log: WriteLogWriter) {}

  run(): void {
    const [held, sleeper] = [this.#held, new Int32Array(new SharedArrayBuffer(4))];
    for (let reviewAtMs = 0;;) {
      const next = this.listener.next(held.length > 0 ? 0 : REVIEW_MS);
      if (next === "ended") return;
      if (held.length > 0 && !this.log.isHeld) { for (const call of held.splice(0)) this.#handle(call); }
      if (next !== undefined) this.#handle(next);
      else if (held.length > 0) Atomics.wait(sleeper, 0, 0, HOLD_POLL_MS);
      if (performance.now() < reviewAtMs) continue;
      reviewAtMs = performance.now() + REVIEW_MS;
      tolerating(DISK_FULL, () => this.log.endExited());
    }
  }

  #handle(notification: Notification): void {
    tolerating(DISK_FULL, () => this.log.end(notification.thread));
    try {
      this.#record(notification);
    } catch (error) {
      if (!DISK_FULL.includes(errorCode(error) ?? "")) throw error;
      this.listener.answer(notification.id, constants.errno.ENOSPC);
    }
  }

  #record(notification: Notification): void {
    const [{ listener, log }, { id, thread, name }] = [this, notification];
    const call = describeCall(notification);
    if (call === undefined) return listener.answer(id);
    if (call === "sync") return report({ id, isForced: false });
    if (name === "mmap") {
      if (call === UNKNOWN_WRITE) return listener.answer(id, constants.errno.EACCES);
      log.map(thread, call);
      return report({ id, isForced: true });
    }
    if (log.isHeld) return void this.#held.push(notification);
    log.begin(thread, call);
    // The result of this call shows in the file's size. Only the size before it was unknown.
    if (name === "truncate") log.end(thread);
    else if (call === UNKNOWN_WRITE && ++this.#unknownWrites === HIDDEN_WRITES) {
      report({ warning: "its writes are slow: the program hides its descriptors, so each changed file is read whole" });
    }
    listener.answer(id);
  }
}

function report(message: ListenerReport): void {
  self.postMessage(message);
}

if (!Bun.isMainThread) {
  self.onmessage = ({ data }: MessageEvent<ListenerJob>): void => {
    self.onmessage = null;
    new CallRecorder(new CallListener(data.listenerFd), new WriteLogWriter(data.logFd)).run();
  };
}
