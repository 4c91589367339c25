/** The hooks that the agent calls as it starts and stops. A part has only the hooks that it needs. */
export interface Part {
  /** Upward, before the agent answers calls. If it throws, the start fails. */
  open?(): unknown;
  /** Upward, when the agent begins to answer calls. All parts start before the first call or timer is handled. */
  start?(): void;
  /** Upward, after `start` and while calls are answered: the work that waits for the network or for other processes. */
  settle?(): unknown;
  /** Downward, before the process executes another binary. The workers keep running. */
  pause?(): unknown;
  /** Upward, to undo a `pause` that was called, because the binary was not executed. */
  resume?(): unknown;
  /** Downward, when the agent ends together with its workers. */
  stop?(): unknown;
  /** Downward, when the agent ends and leaves its workers to another agent, which runs already. */
  giveWay?(): unknown;
  /** Downward, as the last step of every end, even if the part was never opened: releases what the part holds. */
  close?(): unknown;
}

/**
 * The phases by name, from the lowest to the highest. A phase begins when the one before it has finished. The parts of
 * one phase are called in the direction of travel, and do not wait for each other.
 */
export type Phases = Readonly<Record<string, readonly Part[]>>;

/** The two ways in which an agent that has started ends. */
export type Ending = "stop" | "giveWay";

/** Calls the hooks of the parts in the order of their phases. An end cuts a start or a pause short. */
export class Lifecycle {
  readonly #upward: readonly (readonly Part[])[];
  readonly #downward: readonly (readonly Part[])[];
  #settled: Promise<void> | undefined;
  #paused: Promise<void> | undefined;
  #ending: Ending | undefined;
  #ended: Promise<void> | undefined;

  constructor(phases: Phases) {
    this.#upward = Object.values(phases);
    this.#downward = this.#upward.map((parts) => parts.toReversed()).toReversed();
  }

  /** Whether all parts have started. */
  get hasStarted(): boolean {
    return this.#settled !== undefined;
  }

  /** Opens the parts; await it before any other call. If a part fails, closes all parts and throws its error. */
  async open(): Promise<void> {
    try {
      for (const parts of this.#upward) throwFirst(await call(parts, "open"));
    } catch (error) {
      // The reason for the failed start matters more than a failure to clean up.
      await this.end("stop").catch(() => {});
      throw error;
    }
  }

  /** Starts the parts, and lets them settle in the background. */
  start(): void {
    if (this.#ending !== undefined) return;
    for (const part of this.#upward.flat()) part.start?.();
    this.#settled = this.#settle();
  }

  /** Resolves when the settling that `start` began is over. */
  async settled(): Promise<void> {
    await this.#settled;
  }

  /**
   * Pauses the parts, calls `act`, and resumes the parts that were paused, also if a pause or `act` throws. If the agent
   * begins to end meanwhile, no further part pauses, and `act` is not called. A call during another one joins that one.
   */
  whilePaused(act: () => void): Promise<void> {
    return this.#paused ??= this.#whilePaused(act).finally(() => this.#paused = undefined);
  }

  /**
   * Ends the parts, once. Parts that have not started are only closed. It does not wait for a `settle` or a `pause`,
   * which may be waiting for other nodes. A failure does not hold the other parts up; the first is thrown at the end.
   */
  end(ending: Ending): Promise<void> {
    this.#ending ??= ending;
    return this.#ended ??= callAll(this.#downward, this.hasStarted ? [ending, "close"] : ["close"]);
  }

  async #settle(): Promise<void> {
    // Without the idle phases, the first work begins within `start`. So even an agent that is stopped at once turns its
    // network on, which it needs to release its leases.
    for (const parts of this.#upward.filter((parts) => parts.some((part) => part.settle))) {
      if (this.#ending === undefined) throwFirst(await call(parts, "settle"));
    }
  }

  async #whilePaused(act: () => void): Promise<void> {
    const paused: Part[][] = [];
    try {
      for (const parts of this.#downward) {
        if (this.#ending !== undefined) return;
        paused.unshift(parts.toReversed());
        throwFirst(await call(parts, "pause"));
      }
      if (this.#ending === undefined) act();
    } finally {
      // A stop needs the parts at work. After giving way, their ports belong to the other agent.
      if (this.#ending !== "giveWay") await callAll(paused, ["resume"]);
    }
  }
}

/** Calls a hook of the parts of one phase, waits for all of them, and returns their errors. */
async function call(parts: readonly Part[], hook: keyof Part): Promise<unknown[]> {
  const results = await Promise.allSettled(parts.map((part) => Promise.try(() => part[hook]?.())));
  return results.flatMap((result) => result.status === "rejected" ? [result.reason] : []);
}

/** Takes each hook through all phases, and then throws the first error. */
async function callAll(phases: readonly (readonly Part[])[], hooks: readonly (keyof Part)[]): Promise<void> {
  const errors: unknown[] = [];
  for (const hook of hooks) for (const parts of phases) errors.push(...await call(parts, hook));
  throwFirst(errors);
}

function throwFirst(errors: readonly unknown[]): void {
  if (errors.length > 0) throw errors[0];
}
