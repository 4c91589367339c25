import { existsSync } from "node:fs";
import { isLocalName, SECOND } from "../../lib/base/mod.ts";
import type { Domain, HttpSite, PublicGateway } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { dayText, GO_PUBLIC, PublicNodes } from "../domains/public_nodes.ts";
import { askForAdvice } from "../terminal/advice_query.ts";
import { ProgressLine } from "../terminal/progress_line.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { type Address, sayAddressStatus } from "./address_status.ts";
import { sayPrivateNames } from "./private_names.ts";

/**
 * The maximum wait for the other nodes to learn which service serves a host name. That usually takes a second or two.
 */
const CLAIM_MS_MAX = 5 * SECOND;
const ORDER_MS_MAX = 45 * SECOND;
/** The advice if only private gateways run. A reverse proxy may already have ports 80 and 443. */
const PROXY_OR_PUBLIC = "Behind a proxy such as nginx, you need none. " +
  "Otherwise run on the node that the internet reaches: cell deploy gateway --public";

/**
 * Waits for a service's first certificates, and prints its public URLs. Returns false if the cluster has no public
 * node.
 */
export async function sayPublicAddresses(
  agent: AgentClient,
  service: string,
  sites: readonly HttpSite[],
  isDetached: boolean,
): Promise<boolean> {
  const hosts = [...new Set(sites.flatMap((site) => site.hosts))];
  await using nodes = await PublicNodes.connect();
  warn(nodes.silent);
  if (nodes.nodes.length === 0) {
    const forPublicName = nodes.hasGateway ? PROXY_OR_PUBLIC : GO_PUBLIC;
    const advice = hosts.every(isLocalName)
      ? "To serve it at port 80, run: cell deploy gateway --public"
      : forPublicName;
    if (nodes.silent.length === 0) say(`No public gateway serves ${hosts.join(", ")}. ${nodes.offNote}${advice}`);
    return false;
  }
  const isKnown = (domains: readonly Domain[]): boolean =>
    hosts.every((host) => domains.some((one) => one.host === host && one.services.includes(service)));
  await nodes.until(({ domains }) => isKnown(domains), CLAIM_MS_MAX);
  if (!isDetached) await awaitCertificates(nodes, hosts);
  for (const { status: { node, domains } } of nodes.nodes) {
    if (!isKnown(domains)) warn([`the public node ${node} has not heard of the hosts of ${service} yet`]);
  }
  const addresses: Address[] = [];
  for (const domain of nodes.domains) {
    const site = sites.find((one) => one.hosts.includes(domain.host));
    const address = site && sayAddress(service, domain, site.path, nodes.first.status.gateway);
    if (address !== undefined) addresses.push(address);
  }
  sayPrivateNames(sites);
  if (!isDetached) await sayAddressStatus(agent, nodes.first.agent, sites[0]!, addresses);
  return true;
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
function sayAddress(
  service: string,
  domain: Domain,
  path: string,
  { httpPort, httpsPort }: PublicGateway,
): Address | undefined {
  const { host, certificate, expiresAt, error } = domain;
  const [scheme, port, usualPort] = certificate === "plain" ? ["http", httpPort, 80] : ["https", httpsPort, 443];
  const url = `${scheme}://${host}${port === null || port === usualPort ? "" : `:${port}`}${path === "/" ? "" : path}`;
  if (port === null) {
    warn([`${url} does not answer: the gateway could not open its port. cell health --all says why`]);
    return undefined;
  }
  if (certificate === "plain") {
    say(`${service} is deployed: ${url} (plain HTTP: no authority certifies this name)`);
    return { url, host, path, listener: "http" };
  }
  if (expiresAt === null) {
    warn([`${url} has no certificate yet: ${error ?? "the order is under way"}. See cell domains`]);
    return undefined;
  }
  say(`${service} is deployed: ${url} (certificate until ${dayText(expiresAt)})`);
  if (error !== null) warn([`${host}: ${error}`]);
  return { url, host, path, listener: "https" };
}
