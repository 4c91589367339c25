import { RoleAgent } from "../agent_client/mod.ts";
import type { Role } from "../role/mod.ts";
import { PolicyService } from "./policy_service.ts";

/** The role `autoscaler`: the agent's scaling policies as a service. */
export class AutoscalerRole implements Role {
  readonly #agent = new RoleAgent();

  start(): Promise<readonly object[]> {
    return Promise.resolve([new PolicyService(() => this.#agent.connected())]);
  }

  stop(): Promise<void> {
    return Promise.resolve();
  }

  drained(): Promise<void> {
    return this.#agent.close();
  }
}
