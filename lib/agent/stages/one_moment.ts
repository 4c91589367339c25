/**
 * Reads the data of several services as a power cut on all their nodes would leave it: if one copy has the effect of
 * another service's write, that service's copy has the write.
 *
 * Each copy first catches up while its service runs freely. Then every service holds the outputs that follow new writes,
 * and its last small batch is read. No hold ends before all batches are read, so no batch has an effect of a write that
 * another batch lacks. A hold that has run out spoils only that round. Turned down: cutting each service's states at one
 * time of day, which depends on the nodes' clocks, and misses the writes since each last state.
 */
import { CellError } from "../../base/mod.ts";
import type { PullStep } from "../../service/agent_api/mod.ts";

/** The number of rounds in which the holds may run out. */
export const ROUNDS_MAX = 30;

/** The reader of one service. */
export interface SteppedSource {
  /** Whether the service has `[cell.data]`. Cell cannot hold the outputs of any other. */
  readonly hasGate: boolean;
  /** See `DataTransferApi.pullDataInSteps`. Resolves to `wasHeld` when the step's frames have been passed on. */
  take(step: PullStep): Promise<boolean>;
}

/** Leads the sources to one moment. Throws UNAVAILABLE if their writes outrun every round. */
export async function readOneMoment(sources: readonly SteppedSource[]): Promise<void> {
  const all = (some: readonly SteppedSource[], step: PullStep) => Promise.all(some.map((one) => one.take(step)));
  const { gated = [], others = [] } = Object.groupBy(sources, ({ hasGate }) => hasGate ? "gated" : "others");
  await all(sources, "read");
  if (sources.length <= 1) return;
  for (let round = 0; round < ROUNDS_MAX; round++) {
    await all(sources, "read");
    await all(gated, "hold");
    // The services without a gate are read last, so they have every write that has reached a gated one.
    await all(others, "hold");
    const [held] = await Promise.all([all(gated, "release"), all(others, "release")]);
    if (held.every(Boolean)) return;
  }
  throw new CellError(
    "UNAVAILABLE",
    "production writes too much to be copied as of one moment without a pause. Try again, or use the backup: --at 1m",
  );
}
