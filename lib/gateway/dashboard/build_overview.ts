import type { CatalogInstance, KeptService } from "../../service/agent_api/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { adviceFor, FINDING_RULES } from "../../service/findings/mod.ts";
import type { Work } from "../../service/inspect/mod.ts";
import type { NodeFacts } from "../poller/mod.ts";
import { callRows, methodRows, ratesOf } from "./call_rows.ts";
import { callFindings, type InstanceWork } from "./call_findings.ts";
import { instanceRows, type Place, type PlacedInstance, placesOf } from "./instance_rows.ts";
import type { ClusterFinding, NodeRow, Overview, ServiceRow } from "./overview_types.ts";
import type { Level } from "./level.ts";
import { instanceFindings, nodeFindings, placementFindings, stopFindings } from "./state_findings.ts";

/** The sources of an overview. */
export interface OverviewSources {
  readonly nodes: readonly NodeFacts[];
  readonly catalog: readonly CatalogInstance[];
  readonly kept: readonly KeptService[];
  /** The services that did not run when requests to this gateway needed them lately. */
  readonly missed: ReadonlySet<string>;
  /** The names of Cell's own roles, whose calls are left out of the total. */
  readonly roles?: ReadonlySet<string>;
  readonly rttMs: ReadonlyMap<string, number>;
  usualP99Micros(service: string): number | undefined;
}

/**
 * Builds the overview for a viewer who may see the services that `maySee` accepts. Agents are shown as nodes, not as a
 * service.
 */
export function buildOverview(sources: OverviewSources, maySee: (service: string) => boolean): Overview {
  const { nodes, catalog, roles = new Set() } = sources;
  const kept = new Map(sources.kept.filter(({ name }) => maySee(name)).map((service) => [service.name, service]));
  const isShown = ({ service }: { service: string }) => service !== NUCLEUS && maySee(service);
  // The cluster has replaced the replicas of a failed node once the service no longer lists that node.
  const isReplaced = ({ service, node, state }: Place | PlacedInstance) =>
    state === "lost" && kept.get(service)?.holders.every((nodeStatus) => nodeStatus.node !== node) === true;
  const perNode = nodes.map((facts) => {
    const rows = instanceRows(facts, catalog).filter(isShown);
    return { facts, rows, places: placesOf(facts, rows, sources.kept).filter(isShown) };
  });
  const rows = byService(perNode.flatMap(({ rows }) => rows).filter((row) => !isReplaced(row)));
  const places = byService(perNode.flatMap(({ places }) => places).filter((place) => !isReplaced(place)));
  const placed = (workOf: (facts: NodeFacts) => Work[]): InstanceWork[] =>
    nodes.flatMap((facts) =>
      [...Map.groupBy(workOf(facts).filter(isShown), ({ instance }) => instance)]
        .map(([instance, work]) => ({ service: work[0]!.service, node: facts.member.name, instance, work }))
    );
  const recent = placed((facts) => facts.work());
  const allWork = recent.flatMap(({ work }) => work);
  const now = byService(recent);
  const lately = byService(placed((facts) => facts.failingWork()));
  const names = [...new Set([...places.keys(), ...kept.keys()])].sort();

  const ofStates = [
    ...perNode.flatMap(({ facts, places }) => nodeFindings(facts, places))
      .filter(({ service }) => service === undefined || maySee(service))
      .map((finding) => maySee(NUCLEUS) ? finding : withoutDiskUse(finding)),
    ...[...kept.values()].flatMap(placementFindings),
    ...names.filter((name) => sources.missed.has(name))
      .flatMap((name) => stopFindings(name, places.get(name) ?? [], kept.get(name))),
    ...names.flatMap((name) => instanceFindings(name, rows.get(name) ?? [], places.get(name) ?? [], nodes)),
  ];
  const findings = [
    ...ofStates.filter((finding) => !isExplained(finding, ofStates)),
    ...names.flatMap((name) =>
      callFindings(name, { now: now.get(name) ?? [], lately: lately.get(name) ?? [] }, sources.usualP99Micros(name))
    ),
  ].map((finding) => ({
    ...finding,
    advice: adviceFor({ ...finding, ...finding.nodes[0] && { node: finding.nodes[0] } }),
  }))
    .sort((a, b) => rankOf(a) - rankOf(b));

  const services = names.map((name) =>
    serviceRow(name, {
      rows: rows.get(name) ?? [],
      places: places.get(name) ?? [],
      work: now.get(name)?.flatMap(({ work }) => work) ?? [],
      kept: kept.get(name),
      isRole: roles.has(name),
      findings: findings.filter(({ service }) => service === name),
    })
  );
  const levels = new Map(services.map(({ name, level }) => [name, level]));
  return {
    total: ratesOf(allWork.filter(({ service }) => !roles.has(service))),
    findings,
    nodes: perNode.map(({ facts, rows }) => nodeRow(facts, rows, findings, sources.rttMs.get(facts.member.id))),
    services,
    calls: callRows(nodes.flatMap(({ calls }) => calls), allWork, levels, maySee),
  };
}

/** Puts causes before their effects: outages of nodes, then problems and then warnings, each with those of nodes first. */
function rankOf({ code, severity, service }: ClusterFinding): number {
  if (code === "node-failed") return 0;
  if (code === "node-silent") return 1;
  return (severity === "problem" ? 2 : 4) + Number(service !== undefined);
}

/** Whether visitors fail for a cause that another problem of the service names. */
function isExplained({ code, service }: ClusterFinding, findings: readonly ClusterFinding[]): boolean {
  return code === "site-failing" &&
    findings.some((other) => other.service === service && other.severity === "problem" && other.code !== code);
}

/** The text of a disk's finding names the services that fill it, which not every viewer may see. */
function withoutDiskUse(finding: ClusterFinding): ClusterFinding {
  const { code } = finding;
  return code === "disk-filling" || code === "disk-full" ? { ...finding, text: FINDING_RULES[code].meaning } : finding;
}

interface ServiceParts {
  readonly rows: readonly PlacedInstance[];
  readonly places: readonly Place[];
  readonly work: readonly Work[];
  readonly kept: KeptService | undefined;
  readonly isRole: boolean;
  readonly findings: readonly ClusterFinding[];
}

function serviceRow(name: string, { rows, places: reported, work, kept, isRole, findings }: ServiceParts): ServiceRow {
  const places = [...reported, ...emptyPlaces(kept, reported)];
  const sum = (key: "up" | "wanted") => places.reduce((total, place) => total + place[key], 0);
  const up = sum("up");
  const wanted = kept === undefined ? sum("wanted") : kept.isStopped ? 0 : kept.wanted;
  const isLacking = places.some(({ state }) => state === "lost" || state === "unknown");
  return {
    name,
    isRole,
    level: worst(isLacking ? "warn" : up > 0 ? "ok" : "off", findings),
    up,
    wanted,
    keep: kept === undefined ? null : String(kept.keep),
    notes: [
      ...(kept?.isRollingOut ? [`release ${kept.release} rolls out`] : []),
      ...kept?.notes ?? [],
      ...kept?.holders.flatMap(({ near }) => near ?? []) ?? [],
    ],
    ...ratesOf(work),
    places: places.map(({ service: _, reason: __, ...place }) => ({
      ...place,
      level: worst(place.level, findings.filter(({ nodes }) => nodes.includes(place.node))),
      near: kept?.holders.find(({ node }) => node === place.node)?.near,
    })),
    instances: rows.map(({ service: _, ...row }) => ({
      ...row,
      level: worst(row.level, findings.filter(({ instances }) => instances.includes(`${row.node} ${row.instance}`))),
    })),
    methods: methodRows(work),
  };
}

/**
 * Returns a row for each node on which the cluster wants the service `kept` to run, but which does not report that
 * service.
 */
function emptyPlaces(kept: KeptService | undefined, reported: readonly Place[]): Place[] {
  const nodeStatuses = kept?.holders.filter(({ node, wanted }) =>
    wanted > 0 && reported.every((place) => place.node !== node)
  );
  return (nodeStatuses ?? []).map(({ node, state, wanted }) => (
    { service: kept!.name, node, state, level: "off", up: 0, wanted, releases: [], reason: null }
  ));
}

function nodeRow(
  { member: { name, region, zone, state, version, isSelf }, error }: NodeFacts,
  rows: readonly PlacedInstance[],
  findings: readonly ClusterFinding[],
  rttMs: number | undefined,
): NodeRow {
  const own = findings.filter(({ service, nodes }) => service === undefined && nodes.includes(name));
  return {
    name,
    region,
    zone,
    state,
    level: worst(state === "left" ? "off" : "ok", own),
    version,
    isSelf,
    rttMs: state === "alive" ? rttMs ?? null : null,
    cpuShare: rows.reduce((sum, { cpuShare }) => sum + (cpuShare ?? 0), 0),
    memoryBytes: rows.reduce((sum, { memoryBytes }) => sum + (memoryBytes ?? 0), 0),
    note: error?.code === "PERMISSION_DENIED" ? "No figures: it is not managed from this node." : null,
  };
}

function worst(level: Level, findings: readonly ClusterFinding[]): Level {
  if (level === "bad" || findings.some((finding) => finding.severity === "problem")) return "bad";
  return findings.length > 0 ? "warn" : level;
}

function byService<T extends { readonly service: string }>(items: readonly T[]): Map<string, T[]> {
  return Map.groupBy(items, ({ service }) => service);
}
