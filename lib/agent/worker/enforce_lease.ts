import { CellError, MS, SECOND } from "../../base/mod.ts";
import { PermitFile } from "../../host/home/mod.ts";
import { bootMs, dieAt } from "../../host/sys/mod.ts";

/** The worker reads its permit this often, and more often while it waits for the worker before it. */
const POLL_MS = 250 * MS;
const WAIT_MS = 20 * MS;
/** The worker drains this long before its permit expires. A running agent requests the drain a second earlier. */
const DRAIN_BEFORE_MS = 3 * SECOND;
/**
 * A program gets its `stop_signal` this long before the permit expires. An idle connection would otherwise block the
 * drain until the kill.
 */
const LAST_CHANCE_BEFORE_MS = 2500 * MS;
/**
 * The worker kills its process group this long before the permit expires. The kernel's timer would spare the children.
 */
const KILL_BEFORE_MS = 2 * POLL_MS;

/** The options of `enforceLease`, for the worker of an `exactly-one` service. */
export interface EnforceLeaseOptions {
  readonly service: string;
  readonly fence: number;
  /** Whether the worker has been asked to stop. */
  isEnding(): boolean;
  /** Called, and again at each poll, when the kill is near. */
  onLastChance(): void;
  /** Writes a line into the log at once. */
  note(line: string): void;
}

/**
 * Resolves when this process is the service's only worker on this node and is certain to die before its permit expires,
 * even without an agent or with a blocked event loop. Returns a function that checks whether the permit still holds.
 * Throws FAILED_PRECONDITION without a permit for this fence.
 */
export async function enforceLease(
  { service, fence, isEnding, onLastChance, note }: EnforceLeaseOptions,
): Promise<() => boolean> {
  const file = PermitFile.open(service);
  if (file === undefined) throw noLease(service);
  let untilMs = 0;
  const leftMs = (): number => {
    const permit = file.read();
    if (permit !== undefined) untilMs = permit.fence === fence ? permit.untilMs : 0;
    return untilMs - bootMs();
  };
  while (!file.tryLock()) await Bun.sleep(WAIT_MS);
  // Check twice, in case the first read overlapped a write.
  if (leftMs() <= DRAIN_BEFORE_MS && leftMs() <= DRAIN_BEFORE_MS) throw noLease(service);
  dieAt(untilMs);
  file.acknowledge(untilMs);
  let isLapsing = false;
  setInterval(() => {
    const left = leftMs();
    if (left <= KILL_BEFORE_MS) {
      note("its lease is over: the process is killed");
      return killGroup();
    }
    dieAt(untilMs);
    file.acknowledge(untilMs);
    if (left <= LAST_CHANCE_BEFORE_MS) onLastChance();
    if (left > DRAIN_BEFORE_MS || isLapsing || isEnding()) return;
    isLapsing = true;
    note(`its lease was not renewed, and is over in ${(left / SECOND).toFixed(1)} s: the process ends`);
    process.on("exit", killGroup);
    process.kill(process.pid, "SIGTERM");
  }, POLL_MS).unref();
  return () => bootMs() < untilMs || leftMs() > 0;
}

/** Kills this worker and its children, which share its process group. */
function killGroup(): void {
  process.kill(-process.pid, "SIGKILL");
}

function noLease(service: string): CellError {
  return new CellError(
    "FAILED_PRECONDITION",
    `starting ${service}: it is kept as exactly-one, and this node has no lease`,
  );
}
