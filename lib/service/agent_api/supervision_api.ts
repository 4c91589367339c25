/** The agent's methods that supervise this node's services, and their types. `cell call nucleus ...` can call them. */

import type { ScalingRules } from "../scaling_rules/mod.ts";
import type { NetworkCondition } from "./cluster_api.ts";
import type { Sampling } from "./scaling_api.ts";

/** The lifecycle state of an instance. */
export type InstanceState = "starting" | "up" | "degraded" | "draining" | "down" | "crash-looping";

/** What an instance reports with every heartbeat. */
export interface InstanceLoad {
  /** Calls being answered. */
  inFlight: number;
  /** Calls and errors since the process started. */
  calls: number;
  errors: number;
  /** The call rate since the previous heartbeat. */
  callsPerSecond: number;
  /**
   * The median latency of the busiest method; `p99Micros` is the highest 99th percentile of any method. Both are null
   * before the first call.
   */
  p50Micros: number | null;
  p99Micros: number | null;
  /** Private memory of the process. */
  memoryBytes: number;
  /** Share of one core since the heartbeat before: 0.5 is half a core. */
  cpuShare: number;
  /** How late the timer of this heartbeat fired. */
  eventLoopLagMs: number;
}

/** One instance as the agent sees it. */
export interface InstanceStatus {
  service: string;
  /** SERVICE@NUMBER, such as hello@2. */
  instance: string;
  number: number;
  release: number;
  species: string;
  /** The worker's pid; null while no process exists. */
  pid: number | null;
  state: InstanceState;
  /** The reason for the state, such as "exited with code 1" or "no heartbeat and no answer to a ping". */
  reason: string | null;
  /** The number of restarts of this instance. */
  restarts: number;
  /** The time since the instance came up; null while it is not up. */
  uptimeMs: number | null;
  /** The load from the last heartbeat. */
  load: InstanceLoad | null;
}

/** One version of a service's code. */
export interface ReleaseStatus {
  /** Counts up from 1 with every deploy and swap. */
  number: number;
  species: string;
  /** SHA-256 of the package. */
  package: string;
  /** A candidate becomes active when its instances have proved healthy. */
  role: "active" | "candidate";
  createdAt: Date;
}

/** One deployed service. */
export interface ServiceStatus {
  name: string;
  /**
   * The service's state. "idle" means that nothing runs and a call would start it; "stopped" is the result of `cell
   * stop`.
   */
  state: "up" | "degraded" | "starting" | "idle" | "stopped" | "down";
  reason: string | null;
  replicas: number;
  minReplicas: number;
  maxReplicas: number | null;
  idleMs: number;
  /** Instances that answer calls. */
  up: number;
  releases: ReleaseStatus[];
  /** Set if the service has data on this node, and no other node has a copy. */
  hasOnlyData?: boolean;
}

/** The status of the agent and its services. */
export interface NodeStatus {
  node: string;
  pid: number;
  version: string;
  home: string;
  startedAt: Date;
  uptimeMs: number;
  heartbeatMs: number;
  network: NetworkCondition;
  services: ServiceStatus[];
}

/** Whether the node is in its desired state. */
export interface Health {
  healthy: boolean;
  /** What is wrong and why, one line each. */
  problems: string[];
}

/** The request of `cell deploy` and `cell swap`. */
export interface DeployRequest {
  service: string;
  /** SHA-256 of a package in `packages/` of the home. */
  package: string;
  /** "swap" requires that the service exists. "deploy" creates the service or a new release of it. */
  mode: "deploy" | "swap";
  /** The instance count. Like every omitted setting, it stays unchanged, or gets the default for a new service. */
  replicas?: number;
  minReplicas?: number;
  maxReplicas?: number;
  idleMs?: number;
  /** The autoscaler's CPU target as a fraction of one core: 0.6 is 60 %. */
  cpuTarget?: number;
  /**
   * Sets these variables, and leaves the others. An empty table removes all, and a role gets only these. A changed
   * environment makes a new release, even with the same code.
   */
  env?: { [name: string]: string };
  /** The variables that lose their previous value. */
  unsetEnv?: string[];
  /** Keeps the releases that are active running beside the new one. */
  parallel?: boolean;
  /** Deploys even if the new schema breaks callers. */
  force?: boolean;
  /** How long old and new run side by side under watch before the old is drained. */
  observeMs?: number;
}

/** A deploy request with scaling rules. */
export interface ScaledDeployRequest extends DeployRequest {
  /** The autoscaler's rules other than `cpuTarget`. They replace all previous rules, even if empty. */
  scaling?: ScalingRules;
}

/** The result of a `DeployRequest`. */
export interface DeployAnswer {
  service: string;
  release: number;
  /** "created": the first release. "swapping": a new one is being started. "configured": only settings changed. */
  action: "created" | "swapping" | "configured" | "unchanged";
  species: string;
  /** One line for each sandbox setting that this node cannot enforce. */
  sandboxWarnings?: string[];
}

/** The progress of a change to a service. */
export interface Progress {
  phase: "starting" | "observing" | "draining" | "settled";
  /** How many of the `wanted` instances are up. */
  up: number;
  wanted: number;
  /** Describes the latest event, for display. */
  message: string;
}

/** The message with which a worker identifies itself to the agent. */
export interface Registration {
  service: string;
  number: number;
  release: number;
  species: string;
  pid: number;
  startedAt: Date;
}

/** The agent's reply to a registration. */
export interface RegistrationAnswer {
  heartbeatMs: number;
  /** Requests load samples. Present while the service is autoscaled. */
  sampling?: Sampling;
}

/** The message that a worker sends every `heartbeatMs`. */
export interface Heartbeat {
  /** The instance, as SERVICE@NUMBER. */
  instance: string;
  pid: number;
  load: InstanceLoad;
}

/** The agent's methods about the services of this node. */
export interface AgentApi {
  status(): Promise<NodeStatus>; // @remote @idempotent
  /** Every instance, sorted by service and number. */
  instances(): Promise<InstanceStatus[]>; // @remote @idempotent

  /**
   * Stores a new service or release; `follow` reports its progress. Throws FAILED_PRECONDITION if the new schema breaks
   * callers and neither `parallel` nor `force` is set. `data.changes` then lists the changes from `data.release`.
   */
  deploy(request: DeployRequest): Promise<DeployAnswer>; // @remote
  /** Like `deployScaled` without rules. The commands of Cell 0.4.0 call it. */
  deployCanary(request: DeployRequest, share: number): Promise<DeployAnswer>; // @remote
  /** Like `deploy`. With `canaryShare`, above 0 and at most 1, the release gets only that share of the calls at first. */
  deployScaled(request: ScaledDeployRequest, canaryShare?: number): Promise<DeployAnswer>; // @remote
  /** Sets the instance count, and turns autoscaling off. With 0 all instances stop, and the next call starts one. */
  scale(service: string, replicas: number): Promise<void>; // @remote @idempotent
  /** Drains all instances; calls fail until `restart`, `scale` or `deploy`. */
  stop(service: string): Promise<void>; // @remote @idempotent
  /** Replaces every instance without downtime. For "nucleus", the agent re-executes its binary. */
  restart(service: string): Promise<void>; // @remote
  /**
   * Drains and removes a service, or only its releases of one species. For a whole service it waits until all processes
   * have exited.
   */
  remove(service: string, species?: string): Promise<void>; // @remote
  /**
   * Streams a service's progress until it reaches its desired state. Throws ABORTED, with the reason and the last log
   * lines, if the new release was rolled back or instances crash-loop.
   */
  follow(service: string): AsyncGenerator<Progress, void, void>; // @remote
  /** Returns the downtime that a service's last change caused, in milliseconds; null if there was none. */
  gap(service: string): Promise<number | null>; // @remote @idempotent
  /**
   * Whether a deploy must stop the service's old instances before it starts new ones, because they use a port that only
   * one process can bind.
   */
  endsForPort(service: string): Promise<boolean>; // @remote @idempotent
  /** Returns a warning about the ports that a service had before its last change; null if they are open as before. */
  portNews(service: string): Promise<string | null>; // @remote @idempotent
  /** Drains every service and stops the agent. The deployed services start again with the next agent. */
  shutdown(): Promise<void>; // @remote

  /** Starts an instance if none runs, and resolves when one answers calls. Throws NOT_FOUND with similar names. */
  activate(service: string): Promise<{ instances: number }>; // @remote @process @idempotent
  /**
   * Returns the path of a Unix socket that forwards to an instance of a service on any node, and starts one if needed.
   * Instances with the schema fingerprint `species` are preferred. The path is valid for one immediate connection.
   * Throws NOT_FOUND with similar names. It also takes AUTHOR/SERVICE, and then throws like `resolveOpen`.
   */
  reach(service: string, species?: string): Promise<string>; // @process @idempotent

  /** Takes the instance lock for a sandboxed worker. Returns the caller's pid outside the sandbox. */
  takeName(registration: Registration): Promise<number>; // @process @idempotent
  /** Registers a worker that has begun to serve. */
  register(registration: Registration): Promise<RegistrationAnswer>; // @process @idempotent
  /** Resolves when a worker that was started early, with `DELAYED_START_VARIABLE`, may run its service's code. */
  awaitTurn(registration: Registration): Promise<void>; // @process @idempotent
  /** Returns the time until a worker's start times out, which a slow machine extends. 0 if it is not starting. */
  startLeftMs(instance: string, pid: number): Promise<number>; // @process @idempotent
  /** Receives a worker's heartbeat. Throws NOT_FOUND for an unknown instance, which must then register again. */
  heartbeat(heartbeat: Heartbeat): Promise<void>; // @process @idempotent
  /** Asks the agent to read an idle worker's heartbeats from the shared memory behind the worker's descriptor `fd`. */
  offerHeartbeatPage(instance: string, fd: number): Promise<void>; // @process @idempotent
}
