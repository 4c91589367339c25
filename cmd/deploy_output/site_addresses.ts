import { SECOND } from "../../lib/base/mod.ts";
import type { Status } from "../../lib/gateway/mod.ts";
import type { SiteVisit } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { openService } from "../../lib/service/mod.ts";
import { askForAdvice } from "../terminal/advice_query.ts";
import { say } from "../terminal/stderr.ts";
import { type Address, sayAddressStatus } from "./address_status.ts";
import { sayPublicAddresses } from "./public_addresses.ts";

const GATEWAY = "gateway";
const ANSWER_MS_MAX = 5 * SECOND;

type ListenerStatus = Pick<Status, "http" | "sitesNeedToken">;

/** Prints the URLs of a service with `[cell.http]` and their status, or how to start the gateway that it needs, unless it is stopped. */
export async function saySiteAddresses(agent: AgentClient, service: string, isDetached: boolean): Promise<void> {
  const sites = (await agent.sites()).filter((site) => site.service === service);
  if (sites.length === 0 || (await agent.kept(service))?.isStopped) return;
  const { allowFrom } = sites[0]!;
  if (allowFrom !== undefined) {
    const who = allowFrom.length === 0 ? "all visitors" : `visitors outside ${allowFrom.join(", ")}`;
    say(`${service} is private: ${who} get 404`);
  }
  const hasHosts = sites.some(({ hosts }) => hosts.length > 0);
  if (hasHosts && await sayPublicAddresses(agent, service, sites, isDetached)) return;
  const gateways = await agent.discover(GATEWAY);
  const status: ListenerStatus | null = gateways.length === 0
    ? { http: null }
    : await askForAdvice("the gateway's port", gatewayStatus());
  if (status === null) return;
  const port = status.http?.split(":").at(-1);
  const suffix = port === undefined || port === "80" ? "" : `:${port}`;
  const addresses = new Map<string, Address>();
  for (const { hosts, path } of sites) {
    for (const host of status.sitesNeedToken && hasHosts ? hosts : [...hosts, `${service}.localhost`]) {
      const url = `http://${host}${suffix}${path}`;
      addresses.set(url, { url, host, path, listener: "private" });
    }
  }
  if (port === undefined) {
    const why = gateways.length === 0 ? "No gateway runs" : "No gateway listens for HTTP";
    if (hasHosts) return say("To try it on this machine only: cell deploy gateway");
    return say(`${why}, so ${service} gets no HTTP requests yet. Start one: cell deploy gateway`);
  }
  const nodes = [...new Set(gateways.map(({ node }) => node))].sort().join(", ");
  say(`${service} answers at ${[...addresses.keys()].join(", ")} (gateway on ${nodes})`);
  if (status.sitesNeedToken && !hasHosts) {
    say(
      `That name needs a gateway token. For a browser, list a name in [cell.http] hosts, such as "${service}.localhost"`,
    );
  }
  if (isDetached) return;
  const visitSite = async (visit: SiteVisit) => {
    await using other = await connectToAgent({ node: gateways[0]!.nodeId });
    return await other.visitSite(visit);
  };
  await sayAddressStatus(agent, { visitSite }, sites[0]!, [...addresses.values()]);
}

/** Asks the nearest gateway for its HTTP address. */
async function gatewayStatus(): Promise<ListenerStatus> {
  await using client = openService(GATEWAY, { timeoutMs: ANSWER_MS_MAX });
  return await client.call("status", []) as ListenerStatus;
}
