import { CellError, holdsWithin, leaseTiming, MS, SECOND } from "../base/mod.ts";
import { ENDLESS_MS, type Permit, PermitFile } from "../host/home/mod.ts";
import { bootMs, dieAt, killTimerId } from "../host/sys/mod.ts";
import type { TimerJob } from "./lease_timer_thread.ts";

/** How often the worker tries the permit's lock while it waits for the previous worker to exit. */
const WAIT_MS = 20 * MS;

/** The options of `enforceLease`, for the worker of an `exactly-one` service. */
export interface EnforceLeaseOptions {
  readonly service: string;
  readonly fence: number;
  /** Whether the service's code runs in this process, and so may block its event loop. */
  readonly mayBlock: boolean;
  /** Whether the worker has been asked to stop. */
  isEnding(): boolean;
  /** Called at each poll once the lease is about to expire and the worker is about to be killed. */
  onLastChance(): void;
  /** Writes a line into the log at once. */
  note(line: string): void;
}

/**
 * Resolves when this process is the service's only worker on this node and is certain to die before the node's lease on
 * the service expires, even without an agent or with a blocked event loop. Returns a function that checks whether the
 * lease still holds. Throws FAILED_PRECONDITION if the agent has written no permit for this fencing token.
 *
 * An endless permit sets no deadline. The worker acknowledges it before it stops its timer, and acknowledges a deadline
 * only after it has set the timer again. So the agent knows when another node may safely become a candidate.
 */
export async function enforceLease(
  { service, fence, mayBlock, isEnding, onLastChance, note }: EnforceLeaseOptions,
): Promise<() => boolean> {
  const file = PermitFile.open(service);
  if (file === undefined) throw noLease(service);
  await holdsWithin(Infinity, () => file.tryLock(), { intervalMs: WAIT_MS });
  file.followLength();
  let leaseMs: number | undefined;
  let timing = leaseTiming();
  let untilMs = 0;
  const leftMs = (): number => {
    const permit = file.read();
    if (permit !== undefined) {
      if (permit.leaseMs !== leaseMs) timing = leaseTiming(leaseMs = permit.leaseMs);
      untilMs = deadlineOf(permit, file, fence, untilMs);
    }
    return untilMs - bootMs();
  };
  // Check twice, in case the first read overlapped a write.
  if (leftMs() <= timing.ownDrainBeforeMs && leftMs() <= timing.ownDrainBeforeMs) throw noLease(service);
  dieAt(untilMs);
  file.acknowledge(untilMs);
  let isLapsing = false;
  let hasThread = false;
  const poll = (): void => {
    const left = leftMs();
    setTimeout(poll, timing.pollMs).unref();
    if (mayBlock && !hasThread && leaseMs !== undefined && untilMs !== ENDLESS_MS) {
      hasThread = true;
      startTimerThread({ service, fence, untilMs, timerId: killTimerId() })
        .catch((error: Error) => note(`starting its lease's thread: ${error.message}`));
    }
    if (left <= timing.killBeforeMs) {
      note("its lease is over: the process is killed");
      return killGroup();
    }
    dieAt(untilMs);
    file.acknowledge(untilMs);
    if (left <= timing.lastChanceBeforeMs) onLastChance();
    if (left > timing.ownDrainBeforeMs || isLapsing || isEnding()) return;
    isLapsing = true;
    note(`its lease was not renewed, and is over in ${(left / SECOND).toFixed(1)} s: the process ends`);
    process.on("exit", killGroup);
    process.kill(process.pid, "SIGTERM");
  };
  poll();
  return () => bootMs() < untilMs || leftMs() > 0;
}

/** A short permit would end during code that blocks for a few seconds, so a thread then keeps the timer current. */
async function startTimerThread(job: TimerJob): Promise<void> {
  const { url } = await import("./lease_timer_thread.ts");
  const thread = new Worker(url, { ref: false, smol: true } as WorkerOptions);
  thread.postMessage(job);
}

/** Returns the time by which this worker must be dead. `knownMs` is the result for the previous read of the permit. */
function deadlineOf(permit: Permit, file: PermitFile, fence: number, knownMs: number): number {
  if (permit.fence !== fence) return 0;
  if (permit.untilMs !== ENDLESS_MS) return permit.untilMs;
  const timing = leaseTiming(permit.leaseMs);
  // No agent can withdraw the permit in a deleted file.
  if (file.isRemoved) return Math.min(knownMs, Math.floor(bootMs() + timing.ownDrainBeforeMs));
  if (knownMs === ENDLESS_MS) return ENDLESS_MS;
  const untilMs = file.acknowledge(ENDLESS_MS) ? ENDLESS_MS : Math.floor(bootMs() + timing.unacknowledgedMs);
  // The agent may have set a deadline before it could see the acknowledgement.
  return Bun.deepEquals(file.read(), permit) ? untilMs : knownMs;
}

/** Kills this worker and its children, which share its process group. */
function killGroup(): void {
  process.kill(-process.pid, "SIGKILL");
}

function noLease(service: string): CellError {
  return new CellError(
    "FAILED_PRECONDITION",
    `starting ${service}: it is exactly-one, and this node has no lease`,
  );
}
