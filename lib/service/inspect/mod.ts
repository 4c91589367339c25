/**
 * Inspects this machine for `cell ps`, `cell top` and `cell doctor`: its instances, their activity, and the things that
 * it lacks.
 *
 * **Instances** (`process_snapshot.ts`). A snapshot finds every live instance by its lock, and asks the instance and
 * the agent. An instance that hangs is listed without what it did not say. Without an agent everything that runs is
 * listed all the same.
 * - The agent says what state an instance is in, the instance gives its counters, and the kernel gives memory and CPU.
 * - Memory is the process's own anonymous memory. Turned down: resident size, which counts the binary's pages once for
 *   every instance that shares them.
 * - Rates are those of the last heartbeat. A service of `cell run` sends none, so a listing reads its counters twice,
 *   and waits for that (`measured_rates.ts`).
 *
 * **Activity** (`process_readings.ts`, `recent_activity.ts`), for readers that look again and again: `cell top`, the
 * dashboard and `/metrics`. A reading has the counters of one process since its start. Two readings give an increase
 * (`counter_increase.ts`), and increases add up over time, processes and machines. Percentiles come from added buckets.
 */
export { mergeProcesses, type ProcessState, type ServiceProcess } from "./service_processes.ts";
export { instanceSandboxes } from "./instance_sandboxes.ts";
export { HistogramSum } from "./histogram_sum.ts";
export { withMeasuredRates } from "./measured_rates.ts";
export { readSpans } from "./process_spans.ts";
export { readProcesses } from "./process_readings.ts";
export { type Increase, Increases } from "./counter_increase.ts";
export {
  figuresOf,
  RECENT_MS_MAX,
  RecentActivity,
  type RecentProcess,
  withRecentFigures,
  type Work,
} from "./recent_activity.ts";
export { type Snapshot, takeSnapshot } from "./process_snapshot.ts";
export { usageOf } from "./service_processes.ts";
