/**
 * Puts a method under load and measures it: calls a second, and the latency of the slow ones.
 *
 * **The load is a closed loop.** Each of `concurrency` callers waits for its answer before it asks again, as so many
 * real callers do. While the server stalls, fewer calls are made, so a stall weighs less than it would for independent
 * users (coordinated omission); the report therefore shows the maximum beside the percentiles. Turned down for this
 * tool: an open loop, which asks at a fixed rate. It shows behaviour beyond saturation, and needs a rate that nobody
 * knows beforehand.
 *
 * **Measuring is cheap**, because a call in shared memory takes about a microsecond: one clock read for each
 * call (the end of one is the beginning of the next), one `await`, and a bucket found with integers. Together that is
 * some 70 ns, half of them the clock's. The histogram has a fixed number of buckets (`histogram.ts`), so a run of an
 * hour needs as much memory as one of a second.
 */
export { type LoadResult, measureLoad } from "./measure_load.ts";
