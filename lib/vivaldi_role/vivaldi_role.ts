import { RoleAgent } from "../agent_client/mod.ts";
import type { Role } from "../role/mod.ts";
import { VivaldiService } from "./vivaldi_service.ts";

/** The role `vivaldi`: the agent's coordinates as a service. */
export class VivaldiRole implements Role {
  readonly #agent = new RoleAgent();

  start(): Promise<readonly object[]> {
    return Promise.resolve([new VivaldiService(() => this.#agent.connected())]);
  }

  stop(): Promise<void> {
    return Promise.resolve();
  }

  drained(): Promise<void> {
    return this.#agent.close();
  }
}
