import { SECOND } from "../../base/mod.ts";
import { ownersOf } from "../../host/home/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { createClient } from "../../rpc/mod.ts";
import type { SiteRequests } from "../../service/agent_api/mod.ts";
import { GATEWAY } from "./role_findings.ts";

const ASK_MS_MAX = 2 * SECOND;

/** See `ReadingsApi.gatewayRequests`. */
export async function askGatewayRequests(): Promise<SiteRequests[]> {
  return await askOwnGateway("recentRequests") as SiteRequests[] | undefined ?? [];
}

/** The HOST:PORT of the private HTTP listener of this node's gateway; null if there is none. */
export async function askGatewayAddress(): Promise<string | null> {
  return (await askOwnGateway("status") as { http: string | null } | undefined)?.http ?? null;
}

/** Dials the socket, because a call by name could reach another node's gateway. Undefined without a gateway. */
async function askOwnGateway(method: string): Promise<unknown> {
  const gateway = ownersOf(GATEWAY).at(-1);
  if (gateway === undefined) return undefined;
  await using client = createClient(await dialUnix(gateway.socket), { timeoutMs: ASK_MS_MAX });
  return await client.call(method, []);
}
