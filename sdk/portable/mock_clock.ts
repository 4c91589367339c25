import type { ClockMock, ClockOptions } from "cell/test";
import { CellError, durationMsOf } from "../../lib/base/mod.ts";
import { cronProblem, nextOccurrenceMs } from "../../lib/schema/mod.ts";
import { methodOptionsOf } from "../../lib/service/mod.ts";
import { withContext } from "./mock_call_context.ts";

interface Planned {
  readonly atMs: number;
  readonly key: string | undefined;
  action(): unknown;
}

/** Work that goes on between two moves of the clock. */
interface Follower {
  /** Resolves when the work has nothing to do at the present time. */
  settled(): Promise<void>;
  close(): void;
}

let current: MockClock | undefined;

/** Stops `Date`, until the result is restored. Throws INVALID_ARGUMENT, and FAILED_PRECONDITION for a second clock. */
export function mockClock(options: ClockOptions = {}): ClockMock {
  if (current !== undefined) throw new CellError("FAILED_PRECONDITION", "mockClock: restore the earlier clock first");
  return current = new MockClock(options);
}

/** Runs `action` when the mocked clock reaches `atMs`, instead of the planned one of its key. Without a clock it runs at once. */
export function whenDue(planned: Planned): void {
  if (current === undefined) planned.action();
  else current.plan(planned);
}

/** The mocked clock; undefined while the time is real. */
export function currentClock(): MockClock | undefined {
  return current;
}

/** See `mockClock`. */
export class MockClock implements ClockMock {
  readonly #realDate = Date;
  #nowMs: number;
  /** Sorted by time. */
  #planned: Planned[] = [];
  #follower: Follower | undefined;

  constructor({ now = new Date(), schedules = [] }: ClockOptions) {
    this.#nowMs = new Date(now).getTime();
    if (Number.isNaN(this.#nowMs)) throw invalid(`now: expected a time, found ${now}`);
    for (const method of schedules) this.#planRun(method);
    globalThis.Date = new Proxy(Date, {
      construct: (real, args, target) => Reflect.construct(real, args.length === 0 ? [this.#nowMs] : args, target),
      get: (real, name) => name === "now" ? () => this.#nowMs : Reflect.get(real, name),
    });
  }

  async advance(duration: string | number): Promise<void> {
    const durationMs = durationMsOf(duration);
    if (durationMs === undefined) throw invalid(`expected a duration such as "10m", found ${duration}`);
    const endMs = this.#nowMs + durationMs;
    await this.#follower?.settled();
    while ((this.#planned[0]?.atMs ?? Infinity) <= endMs) {
      const { atMs, action } = this.#planned.shift()!;
      this.#nowMs = atMs;
      await action();
      await this.#follower?.settled();
    }
    this.#nowMs = endMs;
  }

  plan(planned: Planned): void {
    const others = this.#planned.filter(({ key }) => key === undefined || key !== planned.key);
    this.#planned = [...others, planned].sort((a, b) => a.atMs - b.atMs);
  }

  /** Calls `action` when the clock reaches `atMs`, or soon if it has. Returns the function that cancels it. */
  setTimer(atMs: number, action: () => void): () => void {
    const planned = { atMs, key: undefined, action };
    const immediate = atMs <= this.#nowMs ? setImmediate(action) : void this.plan(planned);
    return () => {
      clearImmediate(immediate);
      this.#planned = this.#planned.filter((other) => other !== planned);
    };
  }

  /** Makes the clock wait for `follower` before each move, and close it at the end. */
  follow(follower: Follower): void {
    this.#follower = follower;
  }

  restore(): void {
    if (current !== this) return;
    this.#follower?.close();
    globalThis.Date = this.#realDate;
    current = undefined;
  }

  [Symbol.dispose](): void {
    this.restore();
  }

  #planRun(method: () => unknown): void {
    const { cron, timeZone } = methodOptionsOf(method) ?? {};
    if (cron === undefined) throw invalid("schedules: expected methods with the option cron");
    if (globalThis.Bun?.cron === undefined) throw invalid("this runtime reads no cron expressions: use cell test");
    const problem = cronProblem({ cron, timeZone });
    if (problem !== undefined) throw invalid(problem.message);
    const atMs = nextOccurrenceMs({ cron, timeZone }, this.#nowMs);
    const action = (): unknown => {
      this.#planRun(method);
      return withContext({ event: { scheduledAt: atMs } }, method);
    };
    this.plan({ atMs, key: undefined, action });
  }
}

function invalid(message: string): CellError {
  return new CellError("INVALID_ARGUMENT", `mockClock: ${message}`);
}
