import { SECOND } from "../../base/mod.ts";
import type { InstanceState, InstanceStatus } from "../agent_api/mod.ts";
import { compareInstances } from "../../host/home/mod.ts";
import { type MethodStats, serverLatencySummary, type ServerStats } from "../../rpc/mod.ts";
import type { Instance } from "../discovery/mod.ts";
import { programReportIn } from "../proxy_protocol/mod.ts";
import { descendantUsage, privateMemoryBytesOf, processEntry } from "../../host/sys/mod.ts";
import { figuresOf, RECENT_MS, type Work } from "./recent_activity.ts";

/** The state of a process. "silent" means that it is unsupervised and does not answer. */
export type ProcessState = InstanceState | "silent";

/** One running or desired instance. Unknown values are null. */
export interface ServiceProcess {
  service: string;
  /** SERVICE@NUMBER of a deployed instance, else the service's name. */
  instance: string;
  number: number | null;
  release: number | null;
  pid: number | null;
  state: ProcessState;
  /** The reason for the state, such as the last failure. */
  reason: string | null;
  species: string | null;
  methods: number | null;
  uptimeMs: number | null;
  /** How often the agent started it again. */
  restarts: number;
  connections: number | null;
  inFlight: number | null;
  calls: number | null;
  errors: number | null;
  /**
   * The call rate over the last heartbeat interval. A process without heartbeats has one only when young, or from
   * `withMeasuredRates`.
   */
  callsPerSecond: number | null;
  /** The median of the method that is called most; null before the first call. */
  p50Micros: number | null;
  /** The 99th percentile of the slowest method without streams; null before the first call. */
  p99Micros: number | null;
  /** Anonymous memory of the process, and of its program. */
  memoryBytes: number | null;
  /** Share of one core, over the same time as `callsPerSecond`. */
  cpuShare: number | null;
  /** CPU time since it started. */
  cpuMs: number | null;
  /** How late the timer of its last heartbeat fired. */
  eventLoopLagMs: number | null;
  /** The path of the instance's socket; null while no process exists. */
  socket: string | null;
  stats: { [method: string]: MethodStats } | null;
}

/** The memory and CPU time of a process, according to the kernel. */
export interface Usage {
  memoryBytes: number | undefined;
  cpuMs: number | undefined;
}

/** Reads the usage of a process and of its program's processes from /proc. */
export function usageOf(pid: number): Usage {
  const memoryBytes = privateMemoryBytesOf(pid);
  const cpuMs = processEntry(pid)?.cpuMs;
  const below = descendantUsage(pid);
  return {
    memoryBytes: memoryBytes === undefined ? undefined : memoryBytes + below.memoryBytes,
    cpuMs: cpuMs === undefined ? undefined : cpuMs + below.cpuMs,
  };
}

/**
 * Merges the instances found by their locks with the agent's statuses. Counters come from the process and the kernel,
 * and the state from the agent. Sorted by service and number.
 */
export function mergeProcesses(
  found: readonly Instance[],
  statuses: readonly InstanceStatus[],
  usage: (pid: number) => Usage = usageOf,
): ServiceProcess[] {
  const live = new Map(found.map((instance) => [instance.instance, instance]));
  const known = new Map(statuses.map((status) => [status.instance, status]));
  const names = new Set([...live.keys(), ...known.keys()]);
  return [...names].map((name) => describe(live.get(name), known.get(name), usage)).sort(compareInstances);
}

/** A process with the figures of the last seconds. */
export interface RecentProcess extends ServiceProcess {
  /** The error rate; absent until the process was read twice. */
  errorsPerSecond?: number;
}

/** Replaces each process's rates with recent ones. A process without work is unchanged. */
export function withRecentFigures(processes: readonly ServiceProcess[], work: readonly Work[]): RecentProcess[] {
  const byInstance = Map.groupBy(work, ({ instance }) => instance);
  return processes.map((process) => {
    const own = byInstance.get(process.instance);
    if (own === undefined || process.pid === null) return process;
    return { ...process, ...figuresOf(own) };
  });
}

function describe(
  live: Instance | undefined,
  known: InstanceStatus | undefined,
  usage: (pid: number) => Usage,
): ServiceProcess {
  const { hello, stats } = live?.answer ?? {};
  const load = known?.load ?? undefined;
  const pid = live?.pid ?? known?.pid ?? null;
  const { memoryBytes, cpuMs } = pid === null ? {} as Partial<Usage> : usage(pid);
  const uptimeMs = stats?.uptimeMs ?? known?.uptimeMs ?? null;
  // Use the lifetime average as the current rate only for a process that has just started.
  const isYoung = stats !== undefined && stats.uptimeMs <= RECENT_MS;
  const lifeSeconds = isYoung ? Math.max(stats.uptimeMs, 1) / SECOND : undefined;
  const state = known?.state ?? stateOf(stats);
  const { problem } = programReportIn(hello);
  const isUnhealthy = state === "up" && problem !== undefined;
  return {
    service: known?.service ?? live!.service,
    instance: known?.instance ?? live!.instance,
    number: known?.number ?? live?.number ?? null,
    release: known?.release ?? live?.release ?? null,
    pid,
    state: isUnhealthy ? "degraded" : state,
    reason: isUnhealthy ? `its health check fails: ${problem}` : known?.reason ?? null,
    // The agent does not know the species of an instance that has never come up.
    species: hello?.species ?? live?.species ?? (known?.species || null),
    methods: stats === undefined ? null : Object.keys(stats.methods).length,
    uptimeMs,
    restarts: known?.restarts ?? 0,
    // Do not count this command's own connection.
    connections: stats === undefined ? null : Math.max(0, stats.connections - 1),
    inFlight: stats?.inFlight ?? load?.inFlight ?? null,
    calls: stats?.calls ?? load?.calls ?? null,
    errors: stats?.errors ?? load?.errors ?? null,
    callsPerSecond: load?.callsPerSecond ?? perSecond(stats?.calls, lifeSeconds),
    ...(stats === undefined && load !== undefined
      ? { p50Micros: load.p50Micros, p99Micros: load.p99Micros }
      : serverLatencySummary(stats?.methods ?? {})),
    memoryBytes: memoryBytes ?? load?.memoryBytes ?? null,
    cpuShare: load?.cpuShare ?? perSecond(cpuMs === undefined ? undefined : cpuMs / SECOND, lifeSeconds),
    cpuMs: cpuMs ?? null,
    eventLoopLagMs: load?.eventLoopLagMs ?? null,
    socket: live?.socket ?? null,
    stats: stats?.methods ?? null,
  };
}

function stateOf(stats: ServerStats | undefined): ProcessState {
  if (stats === undefined) return "silent";
  return stats.draining ? "draining" : "up";
}

function perSecond(amount: number | undefined, seconds: number | undefined): number | null {
  return amount === undefined || seconds === undefined ? null : amount / seconds;
}
