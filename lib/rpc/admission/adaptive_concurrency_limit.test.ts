import { expect, test } from "bun:test";
import { Timeline } from "../../base/sim/mod.ts";
import { ConcurrencyLimit, ENGAGED_FROM } from "./adaptive_concurrency_limit.ts";

/** A method behind a limit, in virtual time. Its callers ask again as soon as they are answered. */
class Method {
  readonly limit = new ConcurrencyLimit();
  readonly #timeline = new Timeline();
  #running = 0;
  #ended = 0;
  #callers = 0;

  /** `takesMs` is given how many calls run. */
  constructor(public takesMs: (running: number) => number) {}

  /** Returns the calls a second of that time. */
  run(callers: number, forMs: number): number {
    const endedBefore = this.#ended;
    this.#callers = callers;
    this.#admit();
    this.#timeline.runUntil(this.#timeline.now + forMs);
    return (this.#ended - endedBefore) * 1000 / forMs;
  }

  #admit(): void {
    while (this.#running < Math.min(this.#callers, this.limit.limit)) {
      const tookMs = this.takesMs(++this.#running);
      this.#timeline.after(tookMs, () => {
        this.limit.measure(tookMs, this.#running--, this.#timeline.now);
        this.#ended++;
        this.#admit();
      });
    }
  }
}

/** Ten calls run at once behind the handler, each for 10 ms. */
const pool = (running: number): number => 10 * Math.max(1, running / 10);

test("calls that queue behind the handler are limited to a few times what it can do, at full throughput", () => {
  const method = new Method(pool);
  method.run(5, 1_000);
  method.run(1_000, 20_000);
  expect(method.run(1_000, 5_000)).toBeGreaterThan(980);
  expect(method.limit.limit).toBeWithin(10, 50);
  method.run(5, 5_000);
  expect(method.limit.limit).toBe(Infinity);
});

test("a handler that gets slower with every further call is kept from collapsing", () => {
  const method = new Method((running) => 10 * Math.max(1, (running / 20) ** 1.5));
  method.run(5, 1_000);
  method.run(500, 30_000);
  expect(method.run(500, 5_000)).toBeGreaterThan(3 * 500 / (10 * 25 ** 1.5) * 1000);
});

test("many calls at once are not limited while their latency stays", () => {
  const method = new Method(() => 50);
  method.run(5, 1_000);
  expect(method.run(5_000, 5_000)).toBeGreaterThan(99_000);
  expect(method.limit.limit).toBe(Infinity);
});

test("a limit that only costs throughput is lifted, and not set again", () => {
  const method = new Method(() => 10);
  method.run(200, 1_000);
  method.takesMs = () => 200;
  method.run(200, 5_000);
  expect(method.run(200, 60_000)).toBeGreaterThan(990);
});

test("few calls at once are never limited", () => {
  const method = new Method((running) => running ** 2);
  method.run(1, 1_000);
  method.run(ENGAGED_FROM - 1, 60_000);
  expect(method.limit.limit).toBe(Infinity);
});
