import type { AgentClient } from "../../service/agent_client/mod.ts";

/** Delays each answer of a fake agent by one turn of the event loop, and counts the waits of its caller. */
export class DistantAgent {
  readonly agent: AgentClient;
  /** The name of each called method. */
  readonly calls: string[] = [];
  /** The length of the longest chain of calls in which each began after the answer to the one before. */
  roundTrips = 0;

  constructor(near: object) {
    const methods = Object.entries(near).map(([name, method]) => [name, (...args: unknown[]): unknown => {
      const answer: unknown = method(...args);
      this.calls.push(name);
      return answer instanceof Promise ? this.#delayed(answer) : answer;
    }]);
    this.agent = Object.fromEntries(methods);
  }

  async #delayed(answer: Promise<unknown>): Promise<unknown> {
    const roundTrip = this.roundTrips + 1;
    await Promise.allSettled([answer, new Promise(setImmediate)]);
    this.roundTrips = Math.max(this.roundTrips, roundTrip);
    return await answer;
  }
}
