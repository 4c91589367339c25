import { CellError, holdsWithin, type LeaseTiming, leaseTiming, MS, SECOND } from "../base/mod.ts";
import { ENDLESS_MS, PermitFile } from "../host/home/mod.ts";
import { bootMs, dieAt } from "../host/sys/mod.ts";

/** How often the worker tries the permit's lock while it waits for the previous worker to exit. */
const WAIT_MS = 20 * MS;

/** The options of `enforceLease`, for the worker of an `exactly-one` service. */
export interface EnforceLeaseOptions {
  readonly service: string;
  readonly fence: number;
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
  { service, fence, isEnding, onLastChance, note }: EnforceLeaseOptions,
): Promise<() => boolean> {
  const file = PermitFile.open(service);
  if (file === undefined) throw noLease(service);
  await holdsWithin(Infinity, () => file.tryLock(), { intervalMs: WAIT_MS });
  // Read and check twice, in case the first read overlapped a write.
  const timing = leaseTiming((file.read() ?? file.read())?.leaseMs);
  let untilMs = 0;
  const leftMs = (): number => {
    untilMs = deadlineIn(file, fence, untilMs, timing);
    return untilMs - bootMs();
  };
  if (leftMs() <= timing.ownDrainBeforeMs && leftMs() <= timing.ownDrainBeforeMs) throw noLease(service);
  dieAt(untilMs);
  file.acknowledge(untilMs);
  let isLapsing = false;
  setInterval(() => {
    const left = leftMs();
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
  }, timing.pollMs).unref();
  return () => bootMs() < untilMs || leftMs() > 0;
}

/** Reads the time by which this worker must be dead. `knownMs` is the result of the previous read. */
function deadlineIn(file: PermitFile, fence: number, knownMs: number, timing: LeaseTiming): number {
  const permit = file.read();
  if (permit === undefined) return knownMs;
  if (permit.fence !== fence) return 0;
  if (permit.untilMs !== ENDLESS_MS) return permit.untilMs;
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
