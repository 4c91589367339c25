/** An engine with one workflow, a journal on disk, and a clock that only the test moves. */
import { setSystemTime } from "bun:test";
import { AsyncLocalStorage } from "node:async_hooks";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RunState } from "../../schema/mod.ts";
import type { StepFunction } from "../attempt.ts";
import { Engine } from "../engine.ts";
import { currentExecution, type WorkflowDefinition } from "../execution.ts";
import { operatorRequests } from "../operator.ts";
import type { RunRequests } from "../requests.ts";

export const step = (name: string, fn: StepFunction): Promise<unknown> => currentExecution()!.execution.step(name, fn);
export const sleep = (name: string, until: unknown): Promise<unknown> =>
  currentExecution()!.execution.sleep(name, until);
export const wait = (name: string, timeout?: unknown): Promise<unknown> =>
  currentExecution()!.execution.wait(name, timeout);

const detach = AsyncLocalStorage.snapshot();

/** The service `shop` with the workflow `order`, whose first argument is the key. */
export class TestService implements Disposable {
  engine: Engine;
  /** Stands for the copies. */
  durable = (): Promise<void> | undefined => undefined;
  otherWrites = (): Promise<void> | undefined => undefined;
  readonly #folder = mkdtempSync(join(tmpdir(), "cell-runs-"));
  readonly #timers = new Set<{ readonly atMs: number; action(): void }>();
  #workflow: WorkflowDefinition;

  constructor(fn: WorkflowDefinition["fn"], options: Partial<WorkflowDefinition> = {}) {
    setSystemTime(new Date("2027-03-01"));
    this.#workflow = { name: "order", fn, retries: 5, timeoutMs: 30_000, shape: undefined, ...options };
    this.engine = this.#open();
  }

  get operator(): RunRequests {
    return operatorRequests(this.engine);
  }

  start(key: string, ...args: unknown[]): Promise<RunState> {
    return this.engine.start("order", key, [key, ...args]);
  }

  send(key: string, signal: string, value?: unknown): Promise<void> {
    return this.engine.send(key, signal, value);
  }

  state(key: string): Promise<RunState> {
    return this.engine.state("order", key);
  }

  result(key: string): Promise<unknown> {
    return this.engine.result("order", key);
  }

  /** Moves the clock from timer to timer, and lets the runs settle at each. */
  async advance(durationMs: number): Promise<void> {
    const endMs = Date.now() + durationMs;
    do {
      await this.engine.settled();
      this.#moveTo(Math.min(endMs, ...this.#timers.values().map(({ atMs }) => atMs)));
    } while (Date.now() < endMs);
    await this.engine.settled();
  }

  /** Moves the clock `count` times, for runs that never settle. */
  async elapse(count: number, durationMs: number): Promise<void> {
    for (let moves = 0; moves < count; moves++) {
      this.#moveTo(Date.now() + durationMs);
      await new Promise(setImmediate);
    }
  }

  /** Replaces the engine without a drain, as a deploy or a crash does. */
  restart(release: Partial<WorkflowDefinition> = {}): void {
    this.engine.close();
    this.#workflow = { ...this.#workflow, ...release };
    this.engine = this.#open();
  }

  /** Ends the engine within a step, which therefore never returns. */
  crashed(): Promise<never> {
    this.restart();
    return new Promise(() => {});
  }

  [Symbol.dispose](): void {
    this.engine.close();
    setSystemTime();
    rmSync(this.#folder, { recursive: true });
  }

  #moveTo(atMs: number): void {
    setSystemTime(new Date(atMs));
    for (const timer of [...this.#timers]) if (timer.atMs <= atMs && this.#timers.delete(timer)) timer.action();
  }

  #open(): Engine {
    return new Engine({
      path: join(this.#folder, "runs"),
      isSyncedElsewhere: true,
      service: "shop",
      workflows: new Map([[this.#workflow.name, this.#workflow]]),
      clock: (atMs, action) => {
        const timer = { atMs, action };
        const immediate = atMs <= Date.now() ? setImmediate(action) : void this.#timers.add(timer);
        return () => (clearImmediate(immediate), void this.#timers.delete(timer));
      },
      durable: () => this.durable(),
      otherWrites: () => this.otherWrites(),
      detach,
      onFailedRun: () => {},
      log: () => {},
    });
  }
}
