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

const MICROS_PER_SECOND = 1_000_000;
const BOUNDS = [...BOUNDS_MICROS.map((micros) => boundText(micros / MICROS_PER_SECOND)), "+Inf"];
/** The states that always get a sample, even at zero, because an alert cannot compare a missing series. */
const STATES: readonly ProcessState[] = ["starting", "up", "degraded", "draining", "down", "crash-looping", "silent"];
const MEMBER_STATES: readonly MemberState[] = ["alive", "suspect", "failed", "left"];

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

/** Every metric. No label is named `instance` or `job`: Prometheus gives those to the target. */
export function metricFamilies(sources: MetricSources): Family[] {
  return [
    ...serviceFamilies(sources),
    ...clusterFamilies(sources),
    requestFamily(sources),
    ...certificateFamilies(sources),
    findingFamily(sources.findings),
  ];
}

/** Counts the findings. Their subjects are no label, because paths and instance numbers would make ever new series. */
export function findingFamily(findings: readonly Finding[]): Family {
  return {
    name: "cell_findings",
    type: "gauge",
    help: "Current findings of this node and of the cluster's services.",
    samples: [...Map.groupBy(findings, ({ code, service = "" }) => `${code} ${service}`).values()].map((same) => {
      const { code, service = "" } = same[0]!;
      return { labels: { code, severity: ruleOf(same[0]!).severity, service }, value: same.length };
    }),
  };
}

function certificateFamilies({ domains }: MetricSources): Family[] {
  return [{
    name: "cell_certificate_expiry_timestamp_seconds",
    type: "gauge",
    unit: "seconds",
    help: "When the certificate of a host expires.",
    samples: domains.flatMap(({ host, expiresAt }) =>
      expiresAt ? [{ labels: { host }, value: expiresAt.getTime() / SECOND }] : []
    ),
  }, {
    name: "cell_certificate_failing",
    type: "gauge",
    help: "1 if the last order for a host has failed, or its own certificate is about to expire.",
    samples: domains.map(({ host, error }) => ({ labels: { host }, value: Number(error !== null) })),
  }];
}

function requestFamily({ answered }: MetricSources): Family {
  return {
    name: "cell_gateway_requests",
    type: "counter",
    help: "HTTP requests for calls at this gateway by their status, refused ones included.",
    samples: answered.map(({ service, status, count }) => ({ labels: { service, code: `${status}` }, value: count })),
  };
}

function serviceFamilies({ accounts, report }: MetricSources): Family[] {
  // Omit the agent's calls. They are internal, and NOT_FOUND and CANCELLED are normal results for them.
  const called = accounts.filter(({ service }) => service !== NUCLEUS);
  const each = (value: (account: ServiceCounters) => number, some = accounts): Sample[] =>
    some.map((account) => ({ labels: { service: account.service }, value: value(account) }));
  const readings = Map.groupBy(report.readings, ({ service }) => service);
  const sum = (service: string, value: (reading: NodeReport["readings"][number]) => number | null | undefined) =>
    (readings.get(service) ?? []).reduce((total, reading) => total + (value(reading) ?? 0), 0);
  const states = statesOf(report);
  const deployed = new Map(report.services.map((status) => [status.name, status]));
  return [{
    name: "rpc_server_call_duration_seconds",
    type: "histogram",
    unit: "seconds",
    help: "Time from the arrival of a call to its last answer.",
    samples: called.flatMap(durationSamples),
  }, {
    name: "cell_calls",
    type: "counter",
    help: "Calls that have ended, also in workers that are too old to tell durations.",
    samples: each(({ calls }) => calls, called),
  }, {
    name: "cell_call_errors",
    type: "counter",
    help: "Calls that have ended with an error of any code.",
    samples: each(({ errors }) => errors, called),
  }, {
    name: "cell_calls_in_flight",
    type: "gauge",
    help: "Calls that are being answered.",
    samples: each(({ service }) => sum(service, ({ counters }) => counters?.inFlight), called),
  }, {
    name: "cell_instances",
    type: "gauge",
    help: "Instances on this node by their state.",
    samples: accounts.flatMap(({ service }) =>
      STATES.map((state) => ({ labels: { service, state }, value: states.get(`${service} ${state}`)?.length ?? 0 }))
    ),
  }, {
    name: "cell_instances_wanted",
    type: "gauge",
    help: "Instances that shall run on this node; 0 while a deployed service sleeps or is stopped.",
    samples: accounts.flatMap(({ service }) => {
      const { state, replicas } = deployed.get(service) ?? {};
      if (replicas === undefined) return [];
      return [{ labels: { service }, value: state === "idle" || state === "stopped" ? 0 : replicas }];
    }),
  }, {
    name: "cell_cpu_seconds",
    type: "counter",
    unit: "seconds",
    help: "CPU time of the instances, user and system.",
    samples: each(({ cpuMs }) => cpuMs / SECOND),
  }, {
    name: "cell_memory_bytes",
    type: "gauge",
    unit: "bytes",
    help: "Private memory of the instances.",
    samples: each(({ service }) => sum(service, ({ memoryBytes }) => memoryBytes)),
  }, {
    name: "cell_restarts",
    type: "counter",
    help: "Times that the agent had to start an instance again.",
    samples: each(({ restarts }) => restarts),
  }];
}

function clusterFamilies({ kept, cluster: { self, members, hasAgent } }: MetricSources): Family[] {
  const { name: node, region, zone, version } = self;
  return [{
    name: "cell_kept_replicas_wanted",
    type: "gauge",
    help: "Replicas that the whole cluster shall run. Every node tells it.",
    samples: kept.map(({ name, wanted, isStopped }) => ({ labels: { service: name }, value: isStopped ? 0 : wanted })),
  }, {
    name: "cell_kept_replicas_up",
    type: "gauge",
    help: "Replicas of a service that answer in the whole cluster. Every node tells it.",
    samples: kept.map(({ name, up }) => ({ labels: { service: name }, value: up })),
  }, {
    name: "cell_nodes",
    type: "gauge",
    help: "Members of the cluster by their state, as this node sees them.",
    samples: MEMBER_STATES
      .map((state) => ({ labels: { state }, value: members.filter((member) => member.state === state).length })),
  }, {
    name: "cell_agent_up",
    type: "gauge",
    help: "1 while the agent of this node runs.",
    samples: [{ labels: { node, region, zone, version }, value: hasAgent ? 1 : 0 }],
  }];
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
