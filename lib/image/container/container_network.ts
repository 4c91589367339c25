import { SECOND } from "../../base/mod.ts";
import { connectOutbound, hasOutboundEnded } from "../../host/sandbox/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";
import { addLocalAddress, allowLowPorts, allowPings, rejectRoute } from "../../host/sys/namespaces/mod.ts";

const OUTBOUND_CHECK_MS = 5 * SECOND;

/** The address of a container in its own network. slirp4netns expects this one. */
export function containerAddress(subnet: string): string {
  return `${subnet}.100`;
}

/** Sets up the worker's network namespace. If slirp4netns ends later, this process exits, so that both start anew. */
export function setUpNetwork(subnet: string, hasOutbound: boolean, log: (line: string) => void): void {
  allowLowPorts();
  allowPings();
  addLocalAddress(containerAddress(subnet));
  if (!hasOutbound) return;
  // A socket that is bound to the outbound device would pass these addresses to slirp4netns.
  rejectRoute("127.0.0.0", "255.0.0.0");
  if (!connectOutbound()) return log("warn: the image has no outbound network, because slirp4netns did not start");
  setInterval(() => {
    if (!hasOutboundEnded()) return;
    log("error: the image has lost its outbound network, because slirp4netns has ended");
    process.exit(1);
  }, OUTBOUND_CHECK_MS).unref();
}

/** The address of the tunnel to a service in `uses`. Each has its own, since two services may have the same port. */
export function tunnelAddress(uses: readonly string[], used: string): string {
  return `127.0.1.${uses.indexOf(used) + 1}`;
}

/** The files in /etc that name the container, the services that it uses, and its name server. */
export function networkFiles(
  subnet: string,
  hostname: string,
  otherNames: readonly string[],
  uses: readonly string[],
): Record<string, string> {
  const hosts = [
    "127.0.0.1 localhost",
    "::1 localhost ip6-localhost ip6-loopback",
    ...uses.map((used) => `${tunnelAddress(uses, used)} ${used}`),
    `${containerAddress(subnet)} ${[...new Set([hostname, ...otherNames])].join(" ")}`,
  ];
  const inherited = textIfReadable("/etc/resolv.conf")?.match(/^(?:search|options)\s.*/gm) ?? [];
  const lines = (texts: readonly string[]): string => `${texts.join("\n")}\n`;
  return {
    hosts: lines(hosts),
    hostname: lines([hostname]),
    // At this address, slirp4netns passes queries on to the machine's name server.
    "resolv.conf": lines([`nameserver ${subnet}.3`, ...inherited]),
  };
}
