/** The thread of a `SyncDeferrer`. Import it with `import()`, so that the compiled binary has it as a module of its own. */
import { closeSync, readlinkSync } from "node:fs";
import { orElse, SECOND } from "../../base/mod.ts";
import { SyncPermit } from "../../host/home/mod.ts";
import { CallListener, type Notification } from "../../host/sys/file_calls/mod.ts";
import { CommitSyncs } from "./commit_syncs.ts";

/** The longest time in one system call, during which the runtime cannot end the thread. */
const WAIT_MS_MAX = SECOND;

/** This module's URL, valid in the compiled binary too. */
export const url: string = import.meta.url;

/** The only message to the thread, which answers once it needs the main thread no more. */
export interface DeferralJob {
  readonly service: string;
  /** The data folder's real path. */
  readonly folder: string;
  readonly exclude: readonly string[];
  /** Changes from 0 to the listener's descriptor, with a notification. The thread closes that descriptor. */
  readonly listenerFd: Int32Array<SharedArrayBuffer>;
}

declare const self: Worker;

function answerSyncs({ service, folder, exclude, listenerFd }: DeferralJob): void {
  const permit = new SyncPermit(service);
  const commits = new CommitSyncs(folder, exclude);
  const mayBePutOff = ({ thread, args }: Notification): boolean =>
    thread === process.pid && commits.isCommit(readlinkSync(`/proc/self/fd/${BigInt.asIntN(32, args[0]!)}`)) &&
    permit.isGranted;
  self.postMessage("ready");
  Atomics.wait(listenerFd, 0, 0);
  using files = new DisposableStack();
  const listener = new CallListener(files.adopt(Atomics.load(listenerFd, 0), closeSync));
  for (;;) {
    const call = listener.next(WAIT_MS_MAX);
    if (call === "ended") return;
    if (call === undefined) continue;
    if (orElse(() => mayBePutOff(call), false)) listener.skip(call.id);
    else listener.answer(call.id);
  }
}

if (!Bun.isMainThread) {
  self.onmessage = ({ data }: MessageEvent<DeferralJob>): void => {
    self.onmessage = null;
    answerSyncs(data);
  };
}
