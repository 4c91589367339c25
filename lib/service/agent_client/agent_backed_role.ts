import { outsideCalls } from "../../rpc/mod.ts";
import { type AgentClient, connectToAgent } from "./connect_to_agent.ts";

/**
 * A role without state, whose service asks its node's agent. The connection is made at the first use: the role may start before
 * the agent answers, or inside it.
 */
export class AgentBackedRole {
  #agent: Promise<AgentClient> | undefined;

  constructor(private readonly serviceOf: (agent: () => Promise<AgentClient>) => object) {}

  start(): Promise<readonly object[]> {
    return Promise.resolve([this.serviceOf(() => this.#connected())]);
  }

  stop(): Promise<void> {
    return Promise.resolve();
  }

  async drained(): Promise<void> {
    await this.#agent?.then((agent) => agent.close(), () => {});
  }

  #connected(): Promise<AgentClient> {
    return this.#agent ??= outsideCalls(() => connectToAgent()).catch((error: unknown) => {
      this.#agent = undefined;
      throw error;
    });
  }
}
