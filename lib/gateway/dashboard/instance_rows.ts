import type { CatalogInstance, KeptService } from "../../service/agent_api/mod.ts";
import { figuresOf, shownStatus } from "../../service/inspect/mod.ts";
import type { NodeFacts, NodeReport } from "../poller/mod.ts";
import type { InstanceRow, PlaceRow } from "./overview_types.ts";
import type { Level } from "./level.ts";

const LEVELS: { readonly [state: string]: Level } = {
  up: "ok",
  starting: "off",
  draining: "off",
  idle: "off",
  stopped: "off",
  standby: "off",
  waiting: "warn",
  degraded: "warn",
  silent: "warn",
  unknown: "warn",
};
const NO_WORK = { callsPerSecond: 0, errorsPerSecond: 0, p50Micros: null, p99Micros: null };

/** The row of an instance, and its service. */
export type PlacedInstance = InstanceRow & { readonly service: string };
/** The state of one service on one node, with the service's name and the agent's reason for that state. */
export type Place = PlaceRow & { readonly service: string; readonly reason: string | null };

/**
 * Returns a row for each instance on one node. If the node has sent no report, its instances are taken from the
 * cluster-wide `catalog`.
 */
export function instanceRows(facts: NodeFacts, catalog: readonly CatalogInstance[]): PlacedInstance[] {
  const { member: { id, name: node, state }, report } = facts;
  if (state === "left") return [];
  const rows = report === undefined
    ? catalog.filter(({ nodeId }) => nodeId === id).map(({ service, instance, release, health }) => ({
      ...unmeasured(service, instance, node, health),
      release,
    }))
    : reportedRows(facts, report);
  const endState = endStateOf(facts);
  if (endState === undefined) return rows;
  return rows.map(({ service, instance, release }) => ({ ...unmeasured(service, instance, node, endState), release }));
}

/** The services of one node: the deployed ones, asleep or not, and the ones of `cell run`. */
export function placesOf(facts: NodeFacts, rows: readonly PlacedInstance[], kept: readonly KeptService[]): Place[] {
  const { member, report } = facts;
  if (member.state === "left") return [];
  const deployed = new Map(report?.services.map((status) => [status.name, status]));
  const running = Map.groupBy(rows, ({ service }) => service);
  return [...new Set([...deployed.keys(), ...running.keys()])].map((service) => {
    const status = deployed.get(service);
    const own = running.get(service) ?? [];
    const up = own.filter(({ state }) => state === "up").length;
    const isResting = status?.state === "idle" || status?.state === "stopped";
    const state = (isResting ? undefined : endStateOf(facts)) ?? (status && shownStatus(status, kept).state) ??
      own[0]!.state;
    const releases = status?.releases.map(({ number }) => number) ??
      [...new Set(own.flatMap((row) => row.release ?? []))];
    const wanted = isResting ? 0 : Math.max(status?.replicas ?? own.length, Math.min(1, own.length));
    return {
      service,
      node: member.name,
      state,
      level: levelOf(state),
      up,
      wanted,
      releases,
      reason: status?.reason ?? null,
    };
  });
}

/** Returns the state for all instances of a node that has failed or is silent; undefined if its report is current. */
function endStateOf({ member: { state }, isSilent }: NodeFacts): "lost" | "unknown" | undefined {
  return state === "failed" ? "lost" : isSilent ? "unknown" : undefined;
}

function reportedRows(facts: NodeFacts, { readings, instances, findings }: NodeReport): PlacedInstance[] {
  const live = new Map(readings.map((reading) => [reading.instance, reading]));
  const known = new Map(instances.map((status) => [status.instance, status]));
  const work = Map.groupBy(facts.work(), ({ instance }) => instance);
  return [...new Set([...known.keys(), ...live.keys()])].map((instance) => {
    const reading = live.get(instance);
    const status = known.get(instance);
    const told = status?.state ?? "up";
    const state = told === "up" && facts.silentInstances.has(instance) ? "silent" : told;
    const { cpuShare, ...rates } = figuresOf(work.get(instance) ?? []);
    // Prefer the reason in the node's finding, which also includes the error from the instance's log.
    const found = findings.find(({ code, subject }) => code === `instance-${told}` && subject === instance);
    return {
      ...unmeasured((status ?? reading)!.service, instance, facts.member.name, state),
      ...rates,
      reason: found?.reason ?? status?.reason ?? null,
      release: status?.release ?? null,
      uptimeMs: reading?.counters?.uptimeMs ?? status?.uptimeMs ?? null,
      restarts: status?.restarts ?? 0,
      cpuShare: reading === undefined ? null : reading.cpuMs === null ? status?.load?.cpuShare ?? null : cpuShare,
      memoryBytes: reading?.memoryBytes ?? null,
    };
  });
}

function unmeasured(service: string, instance: string, node: string, state: string): PlacedInstance {
  const unknown = { reason: null, release: null, uptimeMs: null, restarts: 0, cpuShare: null, memoryBytes: null };
  return { service, instance, node, state, level: levelOf(state), ...unknown, ...NO_WORK };
}

function levelOf(state: string): Level {
  return LEVELS[state] ?? "bad";
}
