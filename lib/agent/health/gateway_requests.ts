import { SECOND } from "../../base/mod.ts";
import { ownersOf } from "../../host/home/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { createClient } from "../../rpc/mod.ts";
import type { SiteRequests } from "../../service/agent_api/mod.ts";
import { GATEWAY } from "./role_findings.ts";

const ASK_MS_MAX = 2 * SECOND;

/** See `ReadingsApi.gatewayRequests`. It dials the socket, because a call by name could reach another node's gateway. */
export async function askGatewayRequests(): Promise<SiteRequests[]> {
  const gateway = ownersOf(GATEWAY).at(-1);
  if (gateway === undefined) return [];
  await using client = createClient(await dialUnix(gateway.socket), { timeoutMs: ASK_MS_MAX });
  return await client.call("recentRequests", []) as SiteRequests[];
}
