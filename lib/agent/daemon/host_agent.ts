import { assert } from "../../base/mod.ts";
import { type Claim, stateFile } from "../../host/home/mod.ts";
import { AGENT_SCHEMA, METHOD_LISTS } from "../../service/agent_api/mod.ts";
import type { RunningService } from "../../service/mod.ts";
import { hostRole, type Role } from "../../service/role/mod.ts";
import { Agent } from "./agent.ts";
import type { AgentOptions } from "./agent_options.ts";

/** A running agent, and the service that answers its methods. */
export interface HostedAgent {
  readonly agent: Agent;
  readonly service: RunningService;
}

/** Starts the agent and serves it as a role. `claim` is its name, if this process holds that. Throws like `hostRole`. */
export async function hostAgent(options: AgentOptions, claim?: Claim): Promise<HostedAgent> {
  let agent: Agent | undefined;
  const role: Role = {
    needs: [stateFile()],
    forSandboxes: new Set(METHOD_LISTS.sandboxed),
    start: async (host) => (agent = await Agent.start(options, host)).parts.handlers,
    serving: () => agent?.serving(),
    stop: async (lost) => await agent?.stop(lost),
  };
  const service = await hostRole(role, { schema: AGENT_SCHEMA, log: options.log, ...claim && { claim } });
  assert(agent !== undefined, "a role that is served has started");
  return { agent, service };
}
