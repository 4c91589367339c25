import { CellError, MS, SECOND } from "../../base/mod.ts";
import { PermitFile } from "../../host/home/mod.ts";
import { bootMs, dieAt } from "../../host/sys/mod.ts";

/** The worker reads its permit this often, and more often while it waits for the worker before it. */
const POLL_MS = 250 * MS;
const WAIT_MS = 20 * MS;
/** So long before its permit ends the worker drains. An agent that runs has asked for that a second earlier. */
const DRAIN_BEFORE_MS = 3 * SECOND;
/** So long before the end a program gets its `stop_signal`. An idle connection would otherwise hold the drain until the kill. */
const LAST_CHANCE_BEFORE_MS = 2500 * MS;
/** So long before the end it kills itself and its children. The kernel's timer would leave those. */
const KILL_BEFORE_MS = 2 * POLL_MS;

/** The worker of an `exactly-one` service, as `enforceLease` needs it. */
export interface EnforceLeaseOptions {
  readonly service: string;
  readonly fence: number;
  /** Whether it has been told to end. */
  isEnding(): boolean;
  /** Called, and again at each poll, when the kill is near. */
  onLastChance(): void;
  /** Writes a line into the log at once. */
  note(line: string): void;
}

/**
 * Resolves when this process is the only worker of the service on this node, and has arranged its own end before that of the
 * permit. It needs no agent for that, and no free event loop. Throws FAILED_PRECONDITION without a permit for this fence.
 * The result tells by the clock whether the permit still holds.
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
  // The second check is for a read that met a write.
  if (leftMs() <= DRAIN_BEFORE_MS && leftMs() <= DRAIN_BEFORE_MS) throw noLease(service);
  dieAt(untilMs);
  let isLapsing = false;
  setInterval(() => {
    const left = leftMs();
    if (left <= KILL_BEFORE_MS) {
      note("its lease is over: the process is killed");
      return killGroup();
    }
    dieAt(untilMs);
    if (left <= LAST_CHANCE_BEFORE_MS) onLastChance();
    if (left > DRAIN_BEFORE_MS || isLapsing || isEnding()) return;
    isLapsing = true;
    note(`its lease was not renewed, and is over in ${(left / SECOND).toFixed(1)} s: the process ends`);
    process.on("exit", killGroup);
    process.kill(process.pid, "SIGTERM");
  }, POLL_MS).unref();
  return () => bootMs() < untilMs || leftMs() > 0;
}

/** A worker leads its process group. */
function killGroup(): void {
  process.kill(-process.pid, "SIGKILL");
}

function noLease(service: string): CellError {
  return new CellError(
    "FAILED_PRECONDITION",
    `starting ${service}: it is kept as exactly-one, and this node has no lease`,
  );
}
