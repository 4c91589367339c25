import { outsideCalls } from "../../rpc/mod.ts";
import { type AgentClient, connectToAgent } from "./connect_to_agent.ts";

/**
 * A stateless built-in service whose methods call this node's agent. It connects on first use, because it may start
 * before the agent answers, or inside the agent's process.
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
