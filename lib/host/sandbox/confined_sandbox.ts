import { mkdirSync, writeFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { realmParts } from "../../base/mod.ts";
import { home, ipVersion, nodeFile, readNodeFile } from "../home/mod.ts";
import { freeSubnet } from "./container_subnet.ts";
import type { CapLimits } from "./lent_limits.ts";
import { outboundProblem } from "./outbound_network.ts";
import { temporaryFolderOf } from "./running_sandbox_records.ts";
import type { SandboxPlan } from "./sandbox_plan.ts";

/** The networks that are not the internet. Nodes that join later are mostly there, and so is a cloud's metadata. */
const NOT_INTERNET: readonly string[] = [
  "10.0.0.0/8",
  "100.64.0.0/10",
  "169.254.0.0/16",
  "172.16.0.0/12",
  "192.168.0.0/16",
  "224.0.0.0/3",
];

/** Returns the networks that confined code does not reach. `nodeHosts` are the addresses of the cluster's nodes. */
export function closedNetworks(nodeHosts: readonly string[]): string[] {
  const own = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address));
  return [
    ...NOT_INTERNET,
    ...new Set([...own, ...nodeHosts].filter((host) => ipVersion(host) === 4).map((address) => `${address}/32`)),
  ];
}

/** Reads the cap of a realm's application, which all its stages share. Throws like `readNodeFile`. */
export function capOf(realm: string): CapLimits | undefined {
  const { app } = realmParts(realm);
  const cap = new Map(Object.entries(readNodeFile(nodeFile())?.caps ?? {})).get(app);
  return cap && { ...cap, pool: `cap.${app}` };
}

/** Confines a plan to a realm: it gets a network of its own, and no key. Creates the files that this needs. */
export function withConfinement(plan: SandboxPlan, realm: string, nodeHosts: readonly string[]): SandboxPlan {
  const read = plan.read.filter((path) => path !== join(home(), "keys", "local.key"));
  const cap = capOf(realm);
  const offline = { realm, ...cap && { cap } };
  if (plan.network !== "all" || outboundProblem() !== undefined) return { ...plan, read, confined: offline };
  const subnet = plan.container?.subnet ?? freeSubnet();
  const confined = { ...offline, outbound: { subnet, closed: closedNetworks(nodeHosts) } };
  if (plan.container !== undefined) return { ...plan, read, confined };
  const folder = temporaryFolderOf(plan.ownFolder);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  writeFileSync(join(folder, "resolv.conf"), `nameserver ${subnet}.3\n`);
  return { ...plan, read, confined, copies: { ...plan.copies, "/etc/resolv.conf": join(folder, "resolv.conf") } };
}
