let drain: (() => void) | undefined;

/** Runs the pending microtasks (promise callbacks) immediately, without returning to the event loop. */
export function drainMicrotasks(): void {
  // Loaded lazily, because it is needed only once a connection is busy.
  drain ??= (require("bun:jsc") as typeof import("bun:jsc")).drainMicrotasks;
  drain();
}
