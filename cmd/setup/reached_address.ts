import { lookup } from "node:dns/promises";
import { isLoopback, isPrivateAddress } from "../../lib/base/mod.ts";
import { destinationOf } from "../remote/ssh.ts";
import type { HostFacts } from "./host_facts.ts";

/**
 * Returns the IP address at which ssh reaches `host`, preferring IPv4, since the name may resolve only on this machine.
 * Undefined if the lookup fails, or behind a jump host, which has its own names and addresses.
 */
export async function reachedAddress(host: string): Promise<string | undefined> {
  const config = Bun.spawnSync(["ssh", "-G", ...destinationOf(host)], { env: process.env }).stdout.toString();
  const [, name] = /^hostname (.+)$/m.exec(config) ?? [];
  if (name === undefined || /^proxy(jump|command) /m.test(config)) return undefined;
  const found = await lookup(name, { all: true }).catch(() => []);
  return (found.find(({ family }) => family === 4) ?? found[0])?.address;
}

/**
 * Whether the node should advertise `address`, at which ssh reached it, instead of its own addresses. That suits a VPS,
 * but not a single-board computer, because its address and that of its router can change.
 */
export function isAdvertised(
  address: string,
  facts: Pick<HostFacts, "hypervisor" | "interfaces">,
  isPublic: boolean,
): boolean {
  const isOwn = facts.interfaces.includes(` ${address}/`);
  if (!isPrivateAddress(address)) return facts.hypervisor !== "" || (isPublic && isOwn);
  // A private address that is not on the machine's interfaces reaches it through NAT, as in a private cloud.
  return isPublic && !isLoopback(address) && !isOwn;
}

/**
 * Returns a warning if ssh reaches a public node at a router's address instead of the machine's own. Only the user
 * knows whether that address is fixed, as in a cloud, or can change, as at home.
 */
export function addressNotes(address: string, facts: Pick<HostFacts, "hypervisor" | "interfaces">): string[] {
  if (isPrivateAddress(address) || facts.interfaces.includes(` ${address}/`)) return [];
  const advice = isAdvertised(address, facts, true)
    ? "If that address can change, remove the key addresses from node.toml"
    : `If that address never changes, add addresses = ["${address}"] to [network] in node.toml`;
  return [`ssh reaches the machine through a router at ${address}. ${advice}`];
}
