import { outsideCalls } from "../../rpc/mod.ts";
import { connectNucleus, type NucleusClient } from "./connect_nucleus.ts";

/**
 * A role without state, whose service asks its node's agent. The connection is made at the first use: the role may start before
 * the agent answers, or inside it.
 */
export class AgentRole {
  #agent: Promise<NucleusClient> | undefined;

  constructor(private readonly serviceOf: (agent: () => Promise<NucleusClient>) => object) {}

  start(): Promise<readonly object[]> {
    return Promise.resolve([this.serviceOf(() => this.#connected())]);
  }

  stop(): Promise<void> {
    return Promise.resolve();
  }

  async drained(): Promise<void> {
    await this.#agent?.then((agent) => agent.close(), () => {});
  }

  #connected(): Promise<NucleusClient> {
    return this.#agent ??= outsideCalls(() => connectNucleus()).catch((error: unknown) => {
      this.#agent = undefined;
      throw error;
    });
  }
}
