import { nameCell, NOT_REACHABLE } from "../../lib/base/mod.ts";
import type { FleetNode, FleetStatus, KeptService } from "../../lib/service/agent_api/mod.ts";
import type { Style } from "../terminal/color.ts";
import { leftColumns, titledTable } from "../terminal/table.ts";
import { type ServiceWithSpecies, speciesLines } from "./species_status.ts";

const SERVICE_COLUMNS = leftColumns(["SERVICE", "KEEP", "UP", "RELEASE", "NODES", "NOTE"]);

const NODE_COLUMNS = leftColumns(["NODE", "CAPACITY", "REPLICAS", "LABELS", "NOTE"]);

/**
 * Formats the output of `cell status --all`: the cluster's services, their API versions (species), the nodes, and
 * the number of replicated records that this node has rejected, if any.
 */
export function fleetLines(fleet: FleetStatus & { services: ServiceWithSpecies[] }, style: Style): string[] {
  const { services, nodes } = fleet;
  const refused = refusedText(fleet);
  const parts = [
    services.length === 0 ? [] : titledTable(SERVICE_COLUMNS, services.map((kept) => serviceRow(kept, style)), style),
    speciesLines(services, Date.now(), style),
    titledTable(NODE_COLUMNS, nodes.map((node) => nodeRow(node, services, style)), style),
    refused === undefined ? [] : [refused],
  ];
  return parts.filter(({ length }) => length > 0).flatMap((lines, index) => index === 0 ? lines : ["", ...lines]);
}

/**
 * Describes the replicated cluster records that this node has rejected: `this node has dropped records: 2 forged, 1
 * future`. Undefined if there are none.
 */
export function refusedText({ refused }: FleetStatus): string | undefined {
  const counts = Object.entries(refused).filter(([, count]) => count > 0).map(([why, count]) => `${count} ${why}`);
  return counts.length === 0 ? undefined : `this node has dropped records: ${counts.join(", ")}`;
}

/** Returns the nodes that have data of a service of which no other node has a copy. */
export function onlyDataOn({ holders, copies = [] }: KeptService): string[] {
  const isCopied = copies.filter(({ isCurrent }) => isCurrent).length > 1;
  return isCopied ? [] : holders.filter(({ hasData }) => hasData).map(({ node }) => node);
}

function serviceRow(kept: KeptService, style: Style): string[] {
  const { name, keep, up, release, holders, problems, notes } = kept;
  const nodes = holders.filter(({ state, up }) => up > 0 || state === "up" || state === "starting");
  const atRisk = onlyDataOn(kept).filter((name) => nodes.some(({ node }) => node === name));
  const remarks = [
    ...(kept.isStopped ? ["stopped"] : []),
    ...problems.map((problem) => style.yellow(firstLine(problem))),
    ...(atRisk.length === 0 ? [] : [`would not survive the loss of ${nameCell(atRisk)}: its data has no copy`]),
    ...notes.map(firstLine),
  ];
  return [
    name,
    kept.isPinned ? "-" : String(keep),
    String(up),
    String(release ?? "-"),
    nameCell(nodes.map(({ node }) => node)),
    remarks.join("; "),
  ];
}

function nodeRow(node: FleetNode, services: readonly KeptService[], style: Style): string[] {
  const { name, id, isLive, canKeep, isDrained, capacity, labels } = node;
  const replicas = services.flatMap(({ holders }) => holders).filter(({ nodeId }) => nodeId === id);
  const remarks = [
    !isLive && style.red(NOT_REACHABLE),
    isDrained && "drained",
  ];
  return [
    name,
    canKeep ? String(Number(capacity.toPrecision(3))) : "-",
    String(replicas.reduce((sum, { up }) => sum + up, 0)),
    Object.entries(labels).map(([key, value]) => `${key}=${value}`).join(",") || "-",
    remarks.filter(Boolean).join("; "),
  ];
}

function firstLine(text: string): string {
  return text.split("\n")[0]!;
}
