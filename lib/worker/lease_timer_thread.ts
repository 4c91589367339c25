/**
 * Moves the worker's kill timer to each renewed deadline, also while the service's code blocks the main thread. All else
 * is left to `enforce_lease.ts`. Import it with `import()`, so that the compiled binary has it as a module of its own.
 */
import { SECOND } from "../base/mod.ts";
import { ENDLESS_MS, PermitFile } from "../host/home/mod.ts";
import { dieAt } from "../host/sys/mod.ts";

declare const self: Worker;

const POLL_MS = 0.5 * SECOND;

/** This module's URL, valid in the compiled binary too. */
export const url: string = import.meta.url;

/** What the main thread tells this one. */
export interface TimerJob {
  readonly service: string;
  readonly fence: number;
  readonly timerId: bigint;
  /** The deadline that the timer has when the thread starts. */
  readonly untilMs: number;
}

function keepTimer({ service, fence, timerId, untilMs }: TimerJob): void {
  const file = PermitFile.open(service);
  setInterval(() => {
    const permit = file?.read();
    // Only the main thread stops the timer, or ends the worker early together with its children.
    if (permit?.fence !== fence || permit.untilMs === ENDLESS_MS) return;
    // The last renewal of an agent that has crashed may be known to only one thread, so this one never sets the timer back.
    if (permit.untilMs > untilMs) dieAt(untilMs = permit.untilMs, timerId);
  }, POLL_MS);
}

if (!Bun.isMainThread) self.onmessage = ({ data }: MessageEvent<TimerJob>): void => keepTimer(data);
