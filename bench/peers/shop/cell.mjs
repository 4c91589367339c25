/** Stands in for the module `cell`. */
import { post } from "./json_over_http.mjs";

export { CellError } from "./json_over_http.mjs";

export function context() {
  return {};
}

/** Of the options, only the limit of concurrency matters to the benchmark. Its default is that of Cell's event handlers. */
export function method({ maxConcurrency = 64 }, run) {
  const waiting = [];
  let running = 0;
  return async (...args) => {
    if (running < maxConcurrency) running++;
    else await new Promise((resolve) => waiting.push(resolve));
    try {
      return await run(...args);
    } finally {
      if (waiting.length > 0) waiting.shift()();
      else running--;
    }
  };
}

/** Nothing stores a step. */
export function step(_name, run) {
  return run();
}

/** An event is a request to `billing`, which queues it in memory. Nothing stores it. */
export function event(name) {
  return (value) => post(process.env.BILLING_PORT, name, [value]);
}
