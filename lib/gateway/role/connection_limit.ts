import { LineQuota, MINUTE, MS } from "../../base/mod.ts";
import { descriptorLimit } from "../../host/sys/mod.ts";
import { isDescriptorFreeBelow, type PeerConnection, peerConnections } from "../../host/sys/tcp_listeners/mod.ts";
import type { Gateway } from "../context/mod.ts";
import type { ListenerName } from "../settings/mod.ts";

const CHECK_MS = 250 * MS;
/**
 * The fraction of the open-file limit that the gateway keeps free. When less is free, it closes this fraction of its
 * clients' connections.
 */
const RESERVE = 1 / 8;
/** Only the group with the most connections loses some, so a crowd leaves the others their share. `[cell.ports]` is a third. */
const GROUPS: readonly (readonly ListenerName[])[] = [["public_http", "public_https"], ["http", "consul", "dns"]];

/**
 * Closes clients' connections when the gateway nears its limit of open files. At that limit the runtime would try to accept
 * without a pause, and the gateway could reach neither its agent nor a service. Linux only.
 */
export function limitConnections({ listeners, stopping, log }: Gateway): void {
  if (process.platform !== "linux") return;
  const logQuota = new LineQuota(1, MINUTE);
  const timer = setInterval(() => {
    const limit = descriptorLimit();
    if (isDescriptorFreeBelow(limit * (1 - RESERVE))) return;
    const named = GROUPS.map((names) => names.flatMap((name) => listeners.addressOf(name)?.port ?? []));
    const groups = [...named, listeners.tcp?.ports ?? []].map((ports) => peerConnections(ports));
    const connections = inClosingOrder(groups.reduce((most, group) => group.length > most.length ? group : most));
    for (const connection of connections.slice(0, connections.length * RESERVE)) connection.shutDown();
    if (logQuota.take(performance.now()) === undefined) return;
    log(`warn: closing connections near the limit of ${limit} open files. LimitNOFILE or ulimit -n raises it`);
  }, CHECK_MS).unref();
  stopping.addEventListener("abort", () => clearInterval(timer));
}

/** Sorts connections for closing: always the idlest connection of the client that has the most left. */
function inClosingOrder(connections: readonly PeerConnection[]): PeerConnection[] {
  const busiestFirst = connections.toSorted((one, other) => one.idleMs - other.idleMs);
  return [...Map.groupBy(busiestFirst, ({ network }) => network).values()]
    .flatMap((ofClient) => ofClient.map((connection, rank) => ({ ...connection, rank })))
    .sort((one, other) => other.rank - one.rank || other.idleMs - one.idleMs);
}
