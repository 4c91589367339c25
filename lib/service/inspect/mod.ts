/**
 * Inspects this machine for `cell ps`, `cell top` and `cell doctor`: its instances, their activity, and their
 * sandboxes.
 *
 * **Instances** (`process_snapshot.ts`). A snapshot finds every live instance by its lock, and asks the instance and
 * the agent. An instance that hangs is listed without its counters. Running instances are listed even without an agent.
 * - The agent provides an instance's state, the instance its counters, and the kernel its memory and CPU.
 * - Memory is the process's own anonymous memory. Resident size was rejected, because it counts the binary's shared
 *   pages once for every instance.
 * - Rates come from the last heartbeat. A service of `cell run` sends none, so a listing waits and reads its counters
 *   twice (`measured_rates.ts`).
 *
 * **Activity** (`process_readings.ts`, `recent_activity.ts`) is for readers that poll: `cell top`, the dashboard and
 * `/metrics`. A reading has the counters of one process since its start. Two readings give an increase
 * (`counter_increase.ts`), and increases add up over time, processes and machines. Percentiles come from the summed
 * histogram buckets.
 */
export * from "./service_processes.ts";
export { compressReport, decompressReport } from "./compressed_report.ts";
export { instanceSandboxes } from "./instance_sandboxes.ts";
export { HistogramSum } from "./histogram_sum.ts";
export { withMeasuredRates } from "./measured_rates.ts";
export { readSpans } from "./process_spans.ts";
export { readProcesses } from "./process_readings.ts";
export { type Increase, Increases } from "./counter_increase.ts";
export { figuresOf, RECENT_MS_MAX, RecentActivity, type Work } from "./recent_activity.ts";
export { type Snapshot, takeSnapshot } from "./process_snapshot.ts";
export { type ShownNodeStatus, shownNodeStatus, type ShownStatus, shownStatus } from "./shown_status.ts";
