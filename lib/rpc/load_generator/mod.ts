/**
 * Puts a method under load, and measures its throughput and tail latency.
 *
 * **The load is a closed loop.** Each of `concurrency` callers waits for its answer before it calls again, as many real
 * callers do. While the server stalls, fewer calls are made, so a stall has less weight than it would for independent
 * users (coordinated omission); the report therefore shows the maximum beside the percentiles. Turned down for this
 * tool: an open loop, which calls at a fixed rate. That shows behaviour beyond saturation, but needs a rate that is not
 * known in advance.
 *
 * **Measuring must be cheap**, because a call in shared memory takes about a microsecond. Each call costs one clock
 * read (its end is the start of the next), one `await`, and an integer bucket lookup: about 70 ns together, half of it
 * for the clock. The histogram has a fixed number of buckets (`histogram.ts`), so its memory does not grow with the
 * length of a run.
 */
export { type LoadResult, measureLoad } from "./measure_load.ts";
