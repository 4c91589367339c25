import { existsSync } from "node:fs";
import { isLocalName, SECOND } from "../../lib/base/mod.ts";
import type { Domain, HttpSite } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { dayText, GO_PUBLIC, type PublicNode, type PublicNodes } from "../domains/public_nodes.ts";
import { askForAdvice } from "../terminal/advice_query.ts";
import { ProgressLine } from "../terminal/progress_line.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import type { Address } from "./address_status.ts";
import { sayPrivateNames } from "./private_names.ts";

/**
 * The maximum wait for the other nodes to learn which service serves a host name. That usually takes a second or two.
 */
const CLAIM_MS_MAX = 5 * SECOND;
const ORDER_MS_MAX = 45 * SECOND;
/** The advice if only private gateways run. A reverse proxy may already have ports 80 and 443. */
const PROXY_OR_PUBLIC = "Behind a proxy such as nginx, you need none. " +
  "Otherwise run on the node that the internet reaches: cell deploy gateway --public";

/** Says that no public node serves the hosts of these sites. Says nothing if a public node did not answer. */
export function sayNoPublicNode(nodes: PublicNodes, sites: readonly HttpSite[]): void {
  for (const own of nodes.silent.length === 0 ? Map.groupBy(sites, ({ service }) => service).values() : []) {
    const hosts = hostsOf(own);
    const forPublicName = nodes.hasGateway ? PROXY_OR_PUBLIC : GO_PUBLIC;
    const advice = hosts.every(isLocalName)
      ? "To serve it at port 80, run: cell deploy gateway --public"
      : forPublicName;
    say(`No public gateway serves ${hosts.join(", ")}. ${nodes.offNote}${advice}`);
  }
}

/** Waits for the first certificates of sites, and prints their public URLs. Returns those that a gateway can serve. */
export async function sayPublicAddresses(
  nodes: PublicNodes,
  sites: readonly HttpSite[],
  isDetached: boolean,
): Promise<Address[]> {
  const unknownIn = (domains: readonly Domain[]): Set<string> => {
    const known = new Set(domains.flatMap(({ host, services }) => services.map((service) => `${service} ${host}`)));
    const unknown = sites.filter(({ service, hosts }) => hosts.some((host) => !known.has(`${service} ${host}`)));
    return new Set(unknown.map(({ service }) => service));
  };
  await nodes.until(({ domains }) => unknownIn(domains).size === 0, CLAIM_MS_MAX);
  if (!isDetached) await awaitCertificates(nodes, hostsOf(sites));
  for (const { status: { node, domains } } of nodes.nodes) {
    warn(
      [...unknownIn(domains)].map((service) => `the public node ${node} has not heard of the hosts of ${service} yet`),
    );
  }
  const { domains, first } = nodes;
  const addresses: Address[] = [];
  for (const own of Map.groupBy(sites, ({ service }) => service).values()) {
    for (const domain of domains) {
      const site = own.find((one) => one.hosts.includes(domain.host));
      const address = site && sayAddress(site, domain, first);
      if (address !== undefined) addresses.push(address);
    }
  }
  sayPrivateNames(sites);
  return addresses;
}

function hostsOf(sites: readonly HttpSite[]): string[] {
  return [...new Set(sites.flatMap(({ hosts }) => hosts))];
}

/** Prints the ports of a gateway that was deployed with `--public`. `isHere` is whether it runs on this machine. */
export async function sayPublicPorts(agent: AgentClient, isHere: boolean): Promise<void> {
  const status = await askForAdvice("which ports are public", agent.publicNode());
  if (status === null) return;
  const { httpPort, httpsPort, acmeCa } = status.gateway;
  if (httpPort === null || httpsPort === null) {
    warn(["the gateway could not open a public port. cell health says why"]);
  } else {
    say(
      `${status.node} is public at ports ${httpPort} and ${httpsPort}. cell domains shows its hosts and certificates`,
    );
  }
  sayPrivateNames(await askForAdvice("the sites", agent.sites()) ?? []);
  if (isHere && acmeCa !== null && !existsSync(acmeCa)) {
    warn([`orders will fail: acme_ca names ${acmeCa}, which does not exist`]);
  }
}

async function awaitCertificates(nodes: PublicNodes, hosts: readonly string[]): Promise<void> {
  const missing = nodes.domains.filter(({ host, certificate, renewsAt }) =>
    hosts.includes(host) && certificate === "none" && renewsAt
  );
  // Retry failed certificate orders, except those that failed during this command: a user who deploys again has
  // probably repaired the cause. If a rate limit forbids the retry, the old error is shown.
  await Promise.allSettled(
    missing.filter(({ error }) => error).map(({ host }) => nodes.first.agent.renewCertificate(host, performance.now())),
  );
  const names = missing.map(({ host }) => host);
  const progress = new ProgressLine();
  if (names.length > 0) progress.update(`ordering a certificate for ${names.join(", ")}`);
  await nodes.untilOrdered(names, names.length > 0 ? ORDER_MS_MAX : CLAIM_MS_MAX);
  progress.clear();
}

/** Prints an address, and returns it if the gateway can serve it. */
function sayAddress(site: HttpSite, domain: Domain, { agent: gateway, status }: PublicNode): Address | undefined {
  const { service, path } = site;
  const { httpPort, httpsPort } = status.gateway;
  const { host, certificate, expiresAt, error } = domain;
  const [scheme, port, usualPort] = certificate === "plain" ? ["http", httpPort, 80] : ["https", httpsPort, 443];
  const url = `${scheme}://${host}${port === null || port === usualPort ? "" : `:${port}`}${path === "/" ? "" : path}`;
  if (port === null) {
    warn([`${url} does not answer: the gateway could not open its port. cell health --all says why`]);
    return undefined;
  }
  if (certificate === "plain") {
    say(`${service} is deployed: ${url} (plain HTTP: no authority certifies this name)`);
    return { url, host, path, listener: "http", site, gateway };
  }
  if (expiresAt === null) {
    warn([`${url} has no certificate yet: ${error ?? "the order is under way"}. See cell domains`]);
    return undefined;
  }
  say(`${service} is deployed: ${url} (certificate until ${dayText(expiresAt)})`);
  if (error !== null) warn([`${host}: ${error}`]);
  return { url, host, path, listener: "https", site, gateway };
}
