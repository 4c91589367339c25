import { connect } from "node:net";
import { answerWithin, isLoopback, SECOND } from "../../lib/base/mod.ts";
import type { NodeSettings } from "../../lib/host/home/mod.ts";
import type { HostShell } from "./host_shell.ts";

const WEB_PORTS = { publicHttp: 80, publicHttps: 443 } as const;
/** The wait for the gateway, which starts after the agent. */
const LISTEN_SECONDS_MAX = 30;
/** A firewall that drops packets gives no answer. This time allows for two lost ones. */
const CONNECT_MS_MAX = 5 * SECOND;

/** The commands that open TCP ports, for each firewall that `HostFacts` tells apart. */
const OPENERS: { readonly [firewall: string]: (ports: readonly number[]) => string } = {
  ufw: (ports) => `\`${ports.map((port) => `sudo ufw allow ${port}/tcp`).join(" && ")}\``,
  firewalld: (ports) => {
    const options = ports.map((port) => `--add-port=${port}/tcp`).join(" ");
    return `\`sudo firewall-cmd --permanent ${options} && sudo firewall-cmd --reload\``;
  },
  iptables: (ports) =>
    `\`sudo iptables -I INPUT -p tcp -m multiport --dports ${ports.join(",")} -j ACCEPT\`, ` +
    "and keep the rule, as with `sudo netfilter-persistent save`",
  nftables: (ports) =>
    `\`sudo nft insert rule inet filter input tcp dport '{ ${ports.join(", ")} }' accept\` ` +
    "with your table and chain, and add the rule to /etc/nftables.conf",
};

/** The ports at which a machine has to answer. */
export interface PublicPorts {
  readonly address: string;
  readonly ports: readonly number[];
}

/**
 * Returns the ports to check at `address`, where ssh reaches a node. Undefined for a private node, and for the end of a
 * tunnel. A listener that the user has moved is behind a proxy or a router, and is left out.
 */
export function publicPortsOf({ gateway }: NodeSettings, address: string | undefined): PublicPorts | undefined {
  if (!gateway?.isPublic || !address || isLoopback(address)) return undefined;
  const ports = (["publicHttp", "publicHttps"] as const)
    .filter((key) => gateway[key] === undefined || gateway[key].port === WEB_PORTS[key]).map((key) => WEB_PORTS[key]);
  return { address, ports };
}

/** Connects to the ports from this machine. Returns warnings about those that do not answer, with the remedy. */
export async function checkPublicPorts(
  shell: Pick<HostShell, "run" | "host">,
  { address, ports }: PublicPorts,
  firewall: string,
): Promise<string[]> {
  const unused = (await shell.run(unusedPortsScript(ports))).split("\n").filter(Boolean).map(Number);
  const results = await Promise.all(ports.map(async (port) => unused.includes(port) || await answers(address, port)));
  const closed = ports.filter((_, index) => !results[index]);
  const logs = `cell logs gateway --remote ${shell.host}`;
  const opener = OPENERS[firewall]?.(closed);
  const advice = `${opener ? `Run there ${opener}. Also check` : "Check"} the firewall of your provider or router`;
  return [
    ...unused.length > 0 ? [`the gateway does not listen at TCP ${unused.join(" and ")}. See \`${logs}\``] : [],
    ...closed.length > 0 ? [`${address} does not answer this machine at TCP ${closed.join(" and ")}. ${advice}`] : [],
  ];
}

/** A script that waits for a listener at each port, and prints the ports that get none. */
function unusedPortsScript(ports: readonly number[]): string {
  return `left=${LISTEN_SECONDS_MAX}
for port in ${ports.join(" ")}; do
  until grep -qs ":$(printf %04X $port) 0*:0000 0A" /proc/net/tcp /proc/net/tcp6; do
    [ $((left -= 1)) -ge 0 ] || { echo $port; break; }
    sleep 1
  done
done`;
}

async function answers(host: string, port: number): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const socket = connect({ host, port }, () => resolve(true)).on("error", () => resolve(false));
  const hasAnswered = await answerWithin(promise, CONNECT_MS_MAX, () => false);
  socket.destroy();
  return hasAnswered;
}
