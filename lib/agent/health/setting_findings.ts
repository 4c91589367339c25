/** Reads `node.toml` as the next start will, so that a bad edit is known before a reboot takes the sites down. */
import { isIPv4 } from "node:net";
import { CellError, errorCode, isLoopback, orElse, toCellError } from "../../base/mod.ts";
import { gatewaySettings, TABLE_VARIABLE, wantedListeners } from "../../gateway/settings/mod.ts";
import { type GatewaySettings, type ListenAddress, type NetworkSettings, readNodeFile } from "../../host/home/mod.ts";
import { roleOf } from "../../package/mod.ts";
import type { Finding } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import type { LocalServices } from "../services/mod.ts";
import { GATEWAY } from "./role_findings.ts";

/** The end of an error that quotes a refused value. That may be a password, and findings are posted to chats. */
const QUOTED_VALUE = /(?:, found|:) ".*/s;

/** A gateway of this node. Its variables hold the options that override `[gateway]`. */
interface DeployedGateway {
  readonly name: string;
  readonly env: Readonly<Record<string, string>>;
}

/** The node's running state. */
export interface Running {
  readonly isNetworkOn: boolean;
  readonly gateways: readonly DeployedGateway[];
  /** The running gateway's findings. A listener that is closed already is not reported twice. */
  readonly ofGateway: readonly Finding[];
}

/** The gateways that a command has deployed. The agent's own follows `[gateway]`, and goes with that table. */
export async function deployedGateways({ supervisor, sealed }: LocalServices): Promise<DeployedGateway[]> {
  const gateways: DeployedGateway[] = [];
  for (const { name, releases } of supervisor.deployed.all()) {
    const release = releases.at(-1);
    if (release === undefined || TABLE_VARIABLE in release.env) continue;
    // An unreadable package must not fail the health check of a node whose services run.
    if (orElse(() => roleOf(release.package), undefined) !== GATEWAY) continue;
    gateways.push({ name, env: await sealed.variablesOf(name, release) });
  }
  return gateways;
}

/** Finds the settings in the `node.toml` at `path` with which the agent, its network or a gateway would not start. */
export async function settingFindings(path: string, running: Running): Promise<KnownFinding[]> {
  try {
    const settings = readNodeFile(path);
    // The next start writes a missing file anew.
    if (settings === undefined) return [];
    const { network, gateway: table } = settings;
    const gateways = nextGateways(running.gateways, table);
    return (await Promise.all([
      running.isNetworkOn ? networkRefusals(network) : [],
      ...gateways.map((gateway) => gatewayRefusals(gateway, table, running.ofGateway)),
    ])).flat();
  } catch (error) {
    return [refusal("the agent", toCellError(error).message)];
  }
}

/** Throws FAILED_PRECONDITION if a restart with these settings would cut the node off from those who could repair it. */
export async function assertNetworkStarts(what: string, network: NetworkSettings): Promise<void> {
  const [refused] = await networkRefusals(network);
  if (refused === undefined) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `${what}: ${refused.text}. Correct the file. The running agent continues.`,
  );
}

function nextGateways(deployed: readonly DeployedGateway[], table?: GatewaySettings): readonly DeployedGateway[] {
  const isWanted = table !== undefined && wantedListeners(table).size > 0;
  return isWanted && deployed.every(({ name }) => name !== GATEWAY)
    ? [...deployed, { name: GATEWAY, env: {} }]
    : deployed;
}

async function networkRefusals({ host, port, gossipPort }: NetworkSettings): Promise<KnownFinding[]> {
  if (await isForeign(host)) return [refusal("the network", `host is ${host}, which is no address of this machine`)];
  return port && port === gossipPort ? [refusal("the network", `port and gossip_port are both ${port}`)] : [];
}

async function gatewayRefusals(
  { name, env }: DeployedGateway,
  table: GatewaySettings | undefined,
  current: readonly Finding[],
): Promise<KnownFinding[]> {
  const gateway = name === GATEWAY ? "the gateway" : `the gateway ${name}`;
  try {
    const findings: KnownFinding[] = [];
    const listeners = [...wantedListeners(gatewaySettings(env, table, name))]
      .filter(([listener]) => !current.some(({ service, subject }) => service === name && subject === listener));
    for (const [index, [listener, address]] of listeners.entries()) {
      const [rival] = listeners.slice(0, index).find(([, other]) => collide(address, other)) ?? [];
      if (await isForeign(address.host)) {
        findings.push(refusal(`${listener} of ${gateway}`, `${address.host} is no address of this machine`));
      } else if (rival !== undefined) {
        findings.push(refusal(`${rival} or ${listener} of ${gateway}`, `both have the port ${address.port}`));
      }
    }
    return findings;
  } catch (error) {
    return [refusal(gateway, toCellError(error).message)];
  }
}

/** Whether only one of two listeners can open. */
function collide(a: ListenAddress, b: ListenAddress): boolean {
  return a.port !== 0 && a.port === b.port && (occupies(a.host, b.host) || occupies(b.host, a.host));
}

/** Whether a listener at `host` takes its port at `other` too. Outside Linux, a wildcard leaves single addresses free. */
function occupies(host: string, other: string): boolean {
  return host === other || (process.platform === "linux" && (host === "::" || (host === "0.0.0.0" && isIPv4(other))));
}

/** Whether the kernel refuses to bind an address. The list of interfaces would miss floating addresses. */
async function isForeign(host: string): Promise<boolean> {
  if (host === "::" || host === "0.0.0.0" || isLoopback(host)) return false;
  try {
    (await Bun.udpSocket({ hostname: host, port: 0 })).close();
    return false;
  } catch (error) {
    return errorCode(error) === "EADDRNOTAVAIL";
  }
}

/** The finding has no service, because the fault is in the settings of the node. */
function refusal(subject: string, why: string): KnownFinding {
  const shown = why.replace(QUOTED_VALUE, "").replace(/\s*\n\s*/g, " ");
  const text = `with this node.toml ${subject} will fail at its next start: ${shown}`;
  return { code: "setting-refused", subject, text };
}
