import { NUCLEUS } from "../../host/home/mod.ts";
import type { BackupStatus, DataSummary, Domain, HttpSite, KeptService, Space } from "../../service/agent_api/mod.ts";
import { describeEntry, mergeHistories } from "../../service/history/mod.ts";
import { ENTRIES_MAX, type NodeInventory } from "./inventory_collector.ts";
import type { DataRow, GaugeRow, Inventory, SiteRow, TimelineRow, Verdict } from "./inventory_types.ts";
import { countText, durationText } from "./page/number_format.ts";
import { POINTS_MAX } from "./service_history.ts";

/** A gauge with a smaller free share is highlighted. */
const FREE_SHARE_WARN = 0.1;
const UNKNOWN: Verdict = { level: "off", text: "unknown" };

/** The sources of an inventory. */
export interface InventorySources {
  readonly nodes: readonly NodeInventory[];
  readonly sites: readonly HttpSite[];
  readonly kept: readonly KeptService[];
  /** The ids of the nodes that run a gateway. */
  readonly gateways: ReadonlySet<string>;
  /** Epoch milliseconds. */
  readonly nowMs: number;
}

/** Builds the inventory for a viewer who may see the services that `maySee` accepts. */
export function buildInventory(sources: InventorySources, maySee: (service: string) => boolean): Inventory {
  const { nodes, kept, gateways, nowMs } = sources;
  const owned = Map.groupBy(nodes.flatMap(({ data = [] }) => data), ({ service }) => service);
  return {
    sites: siteRows(sources).filter(({ service }) => maySee(service)),
    uncounted: nodes.filter(({ member, requests }) => gateways.has(member.id) && !requests).map(nameOf),
    data: kept.filter(({ name, copies }) => copies !== undefined && maySee(name)).map((service) => {
      // During a failover, the former owner may not know of its successor yet.
      const newest = owned.get(service.name)?.toSorted((a, b) => b.epoch - a.epoch)[0];
      return newest === undefined ? unownedRow(service) : ownedRow(newest, nowMs);
    }),
    gauges: nodes.flatMap(gaugeRows),
    timeline: timelineRows(nodes, maySee),
    unasked: nodes.filter(({ history }) => !history).map(nameOf),
  };
}

function nameOf({ member }: NodeInventory): string {
  return member.name;
}

function siteRows({ nodes, sites, nowMs }: InventorySources): SiteRow[] {
  const domains = Map.groupBy(nodes.flatMap(({ domains = [] }) => domains), ({ host }) => host);
  const counted = Map.groupBy(nodes.flatMap(({ requests = [] }) => requests), ({ service }) => service);
  const unlisted: Verdict = nodes.every(({ domains }) => domains) ? { level: "off", text: "not public" } : UNKNOWN;
  return [...Map.groupBy(sites, ({ service }) => service)].map(([service, own]) => {
    const hostsByAddress = new Map(
      own.flatMap(({ hosts, path }) => hosts.map((host) => [path === "/" ? host : host + path, host])),
    );
    const gateways = counted.get(service) ?? [];
    return {
      service,
      addresses: [...hostsByAddress].map(([address, host]) => (
        { address, certificate: domains.has(host) ? certificateOf(domains.get(host)!, nowMs) : unlisted }
      )),
      requests: added(gateways.map(({ requests }) => requests)),
      errors: added(gateways.map(({ errors }) => errors)),
    };
  });
}

function added(lists: readonly (readonly number[])[]): number[] {
  const length = Math.min(POINTS_MAX, Math.max(0, ...lists.map((list) => list.length)));
  return Array.from({ length }, (_, at) => lists.reduce((sum, list) => sum + (list[at] ?? 0), 0));
}

/** Judges the worst certificate that a public node has for one host. */
function certificateOf(domains: readonly Domain[], nowMs: number): Verdict {
  if (domains.every(({ certificate }) => certificate === "plain")) return { level: "off", text: "plain HTTP" };
  const detail = domains.flatMap(({ error }) => error ?? [])[0];
  const endMs = Math.min(...domains.map(({ expiresAt }) => expiresAt?.getTime() ?? 0));
  if (endMs === 0) return { level: detail ? "bad" : "warn", text: "no certificate", detail };
  if (endMs <= nowMs) return { level: "bad", text: "expired", detail };
  return { level: detail ? "warn" : "ok", text: `valid for ${durationText(endMs - nowMs)}`, detail };
}

function ownedRow(
  { service, copies, wantedCopies, minCopies, unprotectedCount, backup }: DataSummary,
  nowMs: number,
): DataRow {
  const verdicts = copies.map(({ node, state }): Verdict => ({
    level: state === "owner" || state === "in sync" ? "ok" : "warn",
    text: state === "in sync" ? node : `${node} (${state})`,
  }));
  const count = verdicts.filter(({ level }) => level === "ok").length;
  const detail = unprotectedCount > 0 ? `${countText(unprotectedCount, "file")} not copied` : undefined;
  const level = count < minCopies ? "bad" : count < wantedCopies || detail ? "warn" : "ok";
  const summary: Verdict = { level, text: `${count} of ${wantedCopies} in sync`, detail };
  return { service, summary, copies: verdicts, backup: backupOf(backup, nowMs) };
}

/** Only an owner knows whether the copies are in sync, so this row just says where they are. */
function unownedRow({ name, isStopped, up, copies = [] }: KeptService): DataRow {
  return {
    service: name,
    summary: isStopped
      ? { level: "off", text: "stopped" }
      : up > 0
      ? UNKNOWN
      : { level: "warn", text: "no owner answers" },
    copies: copies.map(({ node, isLive }) => (
      isLive ? { level: "off", text: node } : { level: "warn", text: `${node} (unreachable)` }
    )),
    backup: UNKNOWN,
  };
}

function backupOf(backup: BackupStatus | null, nowMs: number): Verdict {
  if (backup === null) return { level: "off", text: "not set up" };
  const { completeAt, problem } = backup;
  const text = completeAt ? `${durationText(Math.max(0, nowMs - completeAt.getTime()))} ago` : "none by this owner yet";
  return problem === null
    ? { level: completeAt ? "ok" : "off", text }
    : { level: "warn", text, detail: `It ${problem}` };
}

function gaugeRows({ member, usage }: NodeInventory): GaugeRow[] {
  if (usage === undefined) return [];
  const row = (title: string, { bytes, freeBytes }: Space): GaugeRow => (
    { node: member.name, title, level: freeBytes < bytes * FREE_SHARE_WARN ? "warn" : "ok", bytes, freeBytes }
  );
  const disks = usage.disks.map((disk) => row(disk.folder === "" ? "Disk" : `Disk of ${disk.folder}`, disk));
  return [...usage.memory ? [row("Memory", usage.memory)] : [], ...disks];
}

/** An entry without a service may name any service or secret, so it needs the same right as the agents' logs. */
function timelineRows(nodes: readonly NodeInventory[], maySee: (service: string) => boolean): TimelineRow[] {
  return mergeHistories(nodes.flatMap(({ member, history }) => history ? { node: member.name, entries: history } : []))
    .filter(({ service = NUCLEUS }) => maySee(service)).slice(-ENTRIES_MAX).reverse().map((entry) => {
      const { at, kind, service = null, node = null } = entry;
      return { time: at.getTime(), kind, service, node, text: describeEntry(entry) };
    });
}
