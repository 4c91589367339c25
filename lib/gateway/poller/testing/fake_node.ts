import type {
  Finding,
  InstanceStatus,
  KeptHolder,
  KeptService,
  Member,
  MemberState,
  ProcessReading,
} from "../../../service/agent_api/mod.ts";
import type { NodeReport } from "../node_report.ts";

/** A member whose id is its name. The one named pi is this node. */
export function fakeMember(name: string, state: MemberState = "alive"): Member {
  const place = { address: "", region: "home", zone: "default" };
  return {
    name,
    id: name,
    ...place,
    state,
    sinceMs: 12_000,
    version: "1",
    instances: 0,
    isAuthority: false,
    isSelf: name === "pi",
  };
}

/** The report of a node on which these processes are deployed. `changes` hold for each instance. */
export function fakeReport(readings: readonly ProcessReading[], changes: Partial<InstanceStatus> = {}): NodeReport {
  const instances = readings.map(({ service, instance, pid }): InstanceStatus => {
    const facts = { number: 1, release: 1, species: "", reason: null, restarts: 0, uptimeMs: 1000, load: null };
    return { service, instance, pid, state: "up", ...facts, ...changes };
  });
  const services = [...Map.groupBy(instances, ({ service }) => service)].map(([name, { length }]) => {
    const size = { replicas: length, minReplicas: 0, maxReplicas: null, idleMs: 0, up: length };
    return { name, state: "up" as const, reason: null, ...size, releases: [] };
  });
  return { services, instances, findings: [], readings };
}

/** The service hello, kept twice. `holders` gives the state on each node. */
export function fakeKept(states: { [node: string]: KeptHolder["state"] } = {}, findings: Finding[] = []): KeptService {
  const parts = Object.entries(states).map(([node, state]): KeptHolder => {
    const facts = { reason: null, release: 1, hasData: false, isTakenOver: false, replacedInMs: null };
    return { node, nodeId: node, state, wanted: 1, up: state === "up" ? 1 : 0, ...facts };
  });
  const size = {
    keep: 2,
    spread: "node" as const,
    where: [],
    replaceAfterMs: null,
    minReplicas: null,
    maxReplicas: null,
  };
  const code = { release: 1, isRollingOut: false, releases: [], undone: null };
  const up = parts.filter(({ state }) => state === "up").length;
  return {
    name: "hello",
    ...size,
    isStopped: false,
    wanted: 2,
    up,
    ...code,
    holders: parts,
    byHand: [],
    unfit: [],
    conflicts: [],
    problems: findings.map(({ text }) => text),
    findings,
    notes: [],
  };
}
