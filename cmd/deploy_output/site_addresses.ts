import { SECOND } from "../../lib/base/mod.ts";
import type { Status } from "../../lib/gateway/mod.ts";
import type { HttpSite, SiteVisit } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { openService } from "../../lib/service/mod.ts";
import { PublicNodes } from "../domains/public_nodes.ts";
import { askForAdvice } from "../terminal/advice_query.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { type Address, sayAddressStatus } from "./address_status.ts";
import { sayNoPublicNode, sayPublicAddresses } from "./public_addresses.ts";

const GATEWAY = "gateway";
const ANSWER_MS_MAX = 5 * SECOND;

type ListenerStatus = Pick<Status, "http" | "sitesNeedToken">;

/** The sites of one service. */
interface ServiceSites {
  readonly service: string;
  readonly sites: readonly HttpSite[];
  readonly hasHosts: boolean;
}

/**
 * Prints the URLs of the services with `[cell.http]` and their status, or how to start the gateway that they need. It
 * leaves out stopped services. Throws like `sayAddressStatus`.
 */
export async function saySiteAddresses(
  agent: AgentClient,
  services: readonly string[],
  isDetached: boolean,
): Promise<void> {
  const running = await runningSites(agent, services);
  for (const { service, sites } of running) {
    const { allowFrom } = sites[0]!;
    if (allowFrom === undefined) continue;
    const who = allowFrom.length === 0 ? "all visitors" : `visitors outside ${allowFrom.join(", ")}`;
    say(`${service} is private: ${who} get 404`);
  }
  const withHosts = running.flatMap(({ sites, hasHosts }) => hasHosts ? sites : []);
  await using nodes = withHosts.length === 0 ? undefined : await PublicNodes.connect();
  warn(nodes?.silent ?? []);
  const isPublic = nodes !== undefined && nodes.nodes.length > 0;
  if (nodes !== undefined && !isPublic) sayNoPublicNode(nodes, withHosts);
  await using connections = new AsyncDisposableStack();
  const addresses = [
    ...isPublic ? await sayPublicAddresses(nodes, withHosts, isDetached) : [],
    ...await sayPrivateAddresses(agent, running.filter(({ hasHosts }) => !(hasHosts && isPublic)), connections),
  ];
  if (!isDetached) await sayAddressStatus(agent, addresses);
}

async function runningSites(agent: AgentClient, services: readonly string[]): Promise<ServiceSites[]> {
  const byService = Map.groupBy(await agent.sites(), ({ service }) => service);
  const found = await Promise.all(services.map(async (service) => {
    const sites = byService.get(service);
    if (sites === undefined || (await agent.kept(service))?.isStopped) return [];
    return [{ service, sites, hasHosts: sites.some(({ hosts }) => hosts.length > 0) }];
  }));
  return found.flat();
}

/** Prints and returns the URLs of services at the gateways' private listener. `connections` closes what visits open. */
async function sayPrivateAddresses(
  agent: AgentClient,
  services: readonly ServiceSites[],
  connections: AsyncDisposableStack,
): Promise<Address[]> {
  if (services.length === 0) return [];
  const gateways = await agent.discover(GATEWAY);
  const status: ListenerStatus | null = gateways.length === 0
    ? { http: null }
    : await askForAdvice("the gateway's port", gatewayStatus());
  if (status === null) return [];
  const port = status.http?.split(":").at(-1);
  if (port === undefined) {
    const why = gateways.length === 0 ? "No gateway runs" : "No gateway listens for HTTP";
    const lines = services.map(({ service, hasHosts }) =>
      hasHosts
        ? "To try it on this machine only: cell deploy gateway"
        : `${why}, so ${service} gets no HTTP requests yet. Start one: cell deploy gateway`
    );
    for (const line of new Set(lines)) say(line);
    return [];
  }
  const suffix = port === "80" ? "" : `:${port}`;
  const nodes = [...new Set(gateways.map(({ node }) => node))].sort().join(", ");
  let connecting: Promise<AgentClient> | undefined;
  const visitSite = async (visit: SiteVisit) => {
    connecting ??= connectToAgent({ node: gateways[0]!.nodeId }).then((other) => connections.use(other));
    return await (await connecting).visitSite(visit);
  };
  return services.flatMap(({ service, sites, hasHosts }) => {
    const addresses = new Map<string, Address>();
    for (const site of sites) {
      const { hosts, path } = site;
      for (const host of status.sitesNeedToken && hasHosts ? hosts : [...hosts, `${service}.localhost`]) {
        const url = `http://${host}${suffix}${path}`;
        addresses.set(url, { url, host, path, listener: "private", site, gateway: { visitSite } });
      }
    }
    say(`${service} answers at ${[...addresses.keys()].join(", ")} (gateway on ${nodes})`);
    if (status.sitesNeedToken && !hasHosts) {
      say(
        `That name needs a gateway token. For a browser, list a name in [cell.http] hosts, such as "${service}.localhost"`,
      );
    }
    return [...addresses.values()];
  });
}

/** Asks the nearest gateway for its HTTP address. */
async function gatewayStatus(): Promise<ListenerStatus> {
  await using client = openService(GATEWAY, { timeoutMs: ANSWER_MS_MAX });
  return await client.call("status", []) as ListenerStatus;
}
