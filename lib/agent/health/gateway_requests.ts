import { SECOND } from "../../base/mod.ts";
import type { Status } from "../../gateway/mod.ts";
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

/** Where this machine reaches the private HTTP listener of its gateway. */
export interface GatewayListener {
  readonly host: string;
  readonly port: number;
  /** Whether the internal names of sites need a token there. */
  readonly sitesNeedToken: boolean;
}

/** The private HTTP listener of this node's gateway; undefined if there is none. */
export async function askGatewayListener(): Promise<GatewayListener | undefined> {
  const { http, sitesNeedToken = false } = await askOwnGateway("status") as Status | undefined ?? {};
  const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(http ?? "") ?? [];
  if (host === undefined) return undefined;
  return { host: host === "0.0.0.0" || host === "::" ? "127.0.0.1" : host, port: Number(port), sitesNeedToken };
}

/** Dials the socket, because a call by name could reach another node's gateway. Undefined without a gateway. */
async function askOwnGateway(method: string): Promise<unknown> {
  const gateway = ownersOf(GATEWAY).at(-1);
  if (gateway === undefined) return undefined;
  await using client = createClient(await dialUnix(gateway.socket), { timeoutMs: ASK_MS_MAX });
  return await client.call(method, []);
}
