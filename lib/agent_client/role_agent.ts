import { outsideCalls } from "../rpc/mod.ts";
import { connectNucleus, type NucleusClient } from "./connect_nucleus.ts";

/** A role's connection to its node's agent. It is made at the first use: the role may start before the agent answers, or inside it. */
export class RoleAgent {
  #agent: Promise<NucleusClient> | undefined;

  connected(): Promise<NucleusClient> {
    return this.#agent ??= outsideCalls(() => connectNucleus()).catch((error: unknown) => {
      this.#agent = undefined;
      throw error;
    });
  }

  async close(): Promise<void> {
    await this.#agent?.then((agent) => agent.close(), () => {});
  }
}
