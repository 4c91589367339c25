/**
 * Decides when a server runs a call, and sheds calls under overload. `MethodLimiter` bounds the running calls of a method,
 * by a fixed number or by an adaptive `ConcurrencyLimit`. `TimeSlicer` holds calls back while handlers keep the processor
 * busy. Both keep the waiting calls in a `CallQueue`. `EventSequencer` runs the events of one key one at a time.
 */
export { type Delivery, EventSequencer } from "./event_sequencer.ts";
export { type Gated, MethodLimiter } from "./method_concurrency_limiter.ts";
export { type Sliced, TimeSlicer } from "./time_slicer.ts";
