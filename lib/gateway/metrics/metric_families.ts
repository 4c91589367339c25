import type { Domain, Finding, KeptService, MemberState } from "../../service/agent_api/mod.ts";
import { SECOND } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import type { ProcessState } from "../../service/inspect/mod.ts";
import type { ClusterState } from "../cluster/mod.ts";
import type { RequestCount } from "../context/mod.ts";
import type { NodeReport } from "../poller/mod.ts";
import { ruleOf } from "../../service/findings/mod.ts";
import { boundText, type Family, type Sample } from "./exposition.ts";
import { BOUNDS_MICROS, type ServiceCounters } from "./service_totals.ts";

const UNITS = ["seconds", "bytes"] as const;
const MICROS_PER_SECOND = 1_000_000;
const BOUNDS = [...BOUNDS_MICROS.map((micros) => boundText(micros / MICROS_PER_SECOND)), "+Inf"];
/** The states that always get a sample, even at zero, because an alert cannot compare a missing series. */
const STATES: readonly ProcessState[] = ["starting", "up", "degraded", "draining", "down", "crash-looping", "silent"];
const MEMBER_STATES: readonly MemberState[] = ["alive", "suspect", "failed", "left"];

/** Every metric, in the order of the answer. No label is named `instance` or `job`: Prometheus gives those to the target. */
const METRICS = {
  rpc_server_call_duration_seconds: ["histogram", "Time from the arrival of a call to its last answer."],
  cell_calls: ["counter", "Calls that have ended, also in workers that are too old to tell durations."],
  cell_call_errors: ["counter", "Calls that have ended with an error of any code."],
  cell_calls_in_flight: ["gauge", "Calls that are being answered."],
  cell_instances: ["gauge", "Instances on this node by their state."],
  cell_instances_wanted: [
    "gauge",
    "Instances that shall run on this node; 0 while a deployed service sleeps or is stopped.",
  ],
  cell_cpu_seconds: ["counter", "CPU time of the instances, user and system."],
  cell_memory_bytes: ["gauge", "Private memory of the instances."],
  cell_restarts: ["counter", "Times that the agent had to start an instance again."],
  cell_kept_replicas_wanted: ["gauge", "Replicas that the whole cluster shall run. Every node tells it."],
  cell_kept_replicas_up: ["gauge", "Replicas of a service that answer in the whole cluster. Every node tells it."],
  cell_nodes: ["gauge", "Members of the cluster by their state, as this node sees them."],
  cell_agent_up: ["gauge", "1 while the agent of this node runs."],
  cell_gateway_requests: ["counter", "HTTP requests for calls at this gateway by their status, refused ones included."],
  cell_certificate_expiry_timestamp_seconds: ["gauge", "When the certificate of a host expires."],
  cell_certificate_failing: [
    "gauge",
    "1 if the last order for a host has failed, or its own certificate is about to expire.",
  ],
  cell_findings: ["gauge", "Current findings of this node and of the cluster's services."],
} as const satisfies Record<string, readonly [type: Family["type"], help: string]>;

/** The sources of one answer. The lists have only the services that the request may see. */
export interface MetricSources {
  readonly accounts: readonly ServiceCounters[];
  readonly kept: readonly KeptService[];
  readonly answered: readonly RequestCount[];
  readonly domains: readonly Domain[];
  readonly findings: readonly Finding[];
  readonly report: NodeReport;
  readonly cluster: Pick<ClusterState, "self" | "members" | "hasAgent">;
}

/** The metrics with their samples. */
export function metricFamilies(sources: MetricSources): Family[] {
  const samples: Record<keyof typeof METRICS, Sample[]> = {
    ...serviceSamples(sources),
    ...clusterSamples(sources),
    ...gatewaySamples(sources),
    cell_findings: findingSamples(sources.findings),
  };
  return Object.entries(METRICS).map(([name, [type, help]]) => {
    const unit = UNITS.find((one) => name.endsWith(`_${one}`));
    return { name, type, ...unit && { unit }, help, samples: samples[name as keyof typeof METRICS] };
  });
}

/** Counts the findings. Their subjects are no label, because paths and instance numbers would make ever new series. */
export function findingSamples(findings: readonly Finding[]): Sample[] {
  return [...Map.groupBy(findings, ({ code, service = "" }) => `${code} ${service}`).values()].map((same) => {
    const { code, service = "" } = same[0]!;
    return { labels: { code, severity: ruleOf(same[0]!).severity, service }, value: same.length };
  });
}

function gatewaySamples({ answered, domains }: MetricSources) {
  return {
    cell_gateway_requests: answered
      .map(({ service, status, count }) => ({ labels: { service, code: `${status}` }, value: count })),
    cell_certificate_expiry_timestamp_seconds: domains.flatMap(({ host, expiresAt }) =>
      expiresAt ? [{ labels: { host }, value: expiresAt.getTime() / SECOND }] : []
    ),
    // A wildcard that could not be ordered for previews is no failure: they then have their own certificates.
    cell_certificate_failing: domains.filter(({ services, expiresAt }) => services.length > 0 || expiresAt).map((
      { host, error },
    ) => ({ labels: { host }, value: Number(error !== null) })),
  };
}

function serviceSamples({ accounts, report }: MetricSources) {
  // Omit the agent's calls. They are internal, and NOT_FOUND and CANCELLED are normal results for them.
  const called = accounts.filter(({ service }) => service !== NUCLEUS);
  const each = (value: (account: ServiceCounters) => number, some = accounts): Sample[] =>
    some.map((account) => ({ labels: { service: account.service }, value: value(account) }));
  const readings = Map.groupBy(report.readings, ({ service }) => service);
  const sum = (service: string, value: (reading: NodeReport["readings"][number]) => number | null | undefined) =>
    (readings.get(service) ?? []).reduce((total, reading) => total + (value(reading) ?? 0), 0);
  const states = statesOf(report);
  const deployed = new Map(report.services.map((status) => [status.name, status]));
  return {
    rpc_server_call_duration_seconds: called.flatMap(durationSamples),
    cell_calls: each(({ calls }) => calls, called),
    cell_call_errors: each(({ errors }) => errors, called),
    cell_calls_in_flight: each(({ service }) => sum(service, ({ counters }) => counters?.inFlight), called),
    cell_instances: accounts.flatMap(({ service }) =>
      STATES.map((state) => ({ labels: { service, state }, value: states.get(`${service} ${state}`)?.length ?? 0 }))
    ),
    cell_instances_wanted: accounts.flatMap(({ service }) => {
      const { state, replicas } = deployed.get(service) ?? {};
      if (replicas === undefined) return [];
      return [{ labels: { service }, value: state === "idle" || state === "stopped" ? 0 : replicas }];
    }),
    cell_cpu_seconds: each(({ cpuMs }) => cpuMs / SECOND),
    cell_memory_bytes: each(({ service }) => sum(service, ({ memoryBytes }) => memoryBytes)),
    cell_restarts: each(({ restarts }) => restarts),
  };
}

function clusterSamples({ kept, cluster: { self, members, hasAgent } }: MetricSources) {
  const { name: node, region, zone, version } = self;
  return {
    cell_kept_replicas_wanted: kept.map(({ name, wanted, isStopped }) => ({
      labels: { service: name },
      value: isStopped ? 0 : wanted,
    })),
    cell_kept_replicas_up: kept.map(({ name, up }) => ({ labels: { service: name }, value: up })),
    cell_nodes: MEMBER_STATES
      .map((state) => ({ labels: { state }, value: members.filter((member) => member.state === state).length })),
    cell_agent_up: [{ labels: { node, region, zone, version }, value: hasAgent ? 1 : 0 }],
  };
}

function durationSamples({ service, outcomes }: ServiceCounters): Sample[] {
  return Object.keys(outcomes).sort().flatMap((key) => {
    const { method, code, counts, sumMicros } = outcomes[key]!;
    const labels = {
      rpc_system_name: "cell",
      rpc_method: `${service}/${method}`,
      rpc_response_status_code: code,
      service,
    };
    let calls = 0;
    return [
      ...BOUNDS.map((le, bucket) => ({
        suffix: "_bucket",
        labels: { ...labels, le },
        value: calls += counts[bucket]!,
      })),
      { suffix: "_sum", labels, value: sumMicros / MICROS_PER_SECOND },
      { suffix: "_count", labels, value: calls },
    ];
  });
}

/** Instances by service and state. The agent knows the state of a deployed one; another one is up if it answers. */
function statesOf({ instances, readings }: NodeReport): Map<string, unknown[]> {
  const known = new Set(instances.map(({ instance }) => instance));
  const others = readings.filter(({ instance }) => !known.has(instance))
    .map(({ service, counters }) => ({ service, state: counters === null ? "silent" : "up" }));
  return Map.groupBy([...instances, ...others], ({ service, state }) => `${service} ${state}`);
}
