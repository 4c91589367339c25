import { PORT_MAX, succeeds } from "../../lib/base/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { findRole, type RoleEntry } from "../../lib/service/role/mod.ts";
import { startRole } from "../../lib/deploy/packages/mod.ts";
import { STORE } from "../../lib/store/client/mod.ts";
import { printingContext } from "../deploy_output/print_event.ts";

/** Starts the key-value store for `cell dev`, with a single Raft member. */
export async function startStore(agent: AgentClient, roles: readonly RoleEntry[]): Promise<void> {
  const role = findRole(roles, STORE);
  await deployRole(agent, role, {});
  await role.settle?.(STORE, 1);
}

/** Starts the gateway on loopback, at the first free port from `wanted` on. Returns that port. */
export async function startGateway(agent: AgentClient, roles: readonly RoleEntry[], wanted: number): Promise<number> {
  for (let port = wanted;; port = port % PORT_MAX + 1) {
    if (!isFree(port)) continue;
    try {
      const env = { GATEWAY_HTTP: `127.0.0.1:${port}`, GATEWAY_CONSUL: "false", GATEWAY_DNS: "false" };
      await deployRole(agent, findRole(roles, "gateway"), env);
      return port;
    } catch (error) {
      // Another program may have taken the port meanwhile.
      if (isFree(port)) throw error;
    }
  }
}

/**
 * Whether a port is free on both loopback addresses, since browsers try both for `localhost`. A machine may lack IPv6.
 */
function isFree(port: number): boolean {
  const canListen = (hostname: string, port: number): boolean =>
    succeeds(() => Bun.listen({ hostname, port, exclusive: true, socket: { data() {} } }).stop(true));
  return ["127.0.0.1", "::1"].every((hostname) => canListen(hostname, port) || !canListen(hostname, 0));
}

async function deployRole(agent: AgentClient, role: RoleEntry, env: Record<string, string>): Promise<void> {
  await startRole(printingContext(agent), role, { variables: env, observe: 0 });
  await Array.fromAsync(agent.follow(role.name));
}
