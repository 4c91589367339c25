/**
 * The types of the JSON lines that the gateway sends to the page. This file imports no code, because the page is
 * checked without Bun's types.
 */
import type { Finding } from "../../service/agent_api/findings_api.ts";
import type { Inventory } from "./inventory_types.ts";
import type { Level } from "./level.ts";

/** Rates and percentiles of the last seconds. */
export interface Rates {
  callsPerSecond: number;
  errorsPerSecond: number;
  p50Micros: number | null;
  p99Micros: number | null;
}

/** A finding with its place in the cluster. One without a service concerns a whole node. */
export interface ClusterFinding extends Finding {
  severity: string;
  /** The names of the affected nodes; may be empty. */
  nodes: string[];
  /** The instances that it is about, as "NODE INSTANCE". */
  instances: string[];
  /**
   * The state of the service or node, such as "crashes again and again", to which `text` may add details. Absent if a
   * node has reported the finding as a sentence.
   */
  headline?: string;
  /** The advice, with commands in backticks. */
  advice?: string | undefined;
  /** Set if the service has replicas, and all the missing ones are starting. */
  isStarting?: true;
}

/** The dashboard's row for an instance, or for an instance that should run but is missing. */
export interface InstanceRow extends Rates {
  instance: string;
  node: string;
  /** The state of `cell ps`, "lost" on a node that has failed, or "unknown" on one that does not answer. */
  state: string;
  level: Level;
  reason: string | null;
  release: number | null;
  uptimeMs: number | null;
  restarts: number;
  cpuShare: number | null;
  memoryBytes: number | null;
}

/** A service on one node. */
export interface PlaceRow {
  node: string;
  /** The service's state on this node, such as "up", "idle", "stopped" or "lost". */
  state: string;
  level: Level;
  up: number;
  wanted: number;
  releases: number[];
  /** If the cluster started this replica to be near its callers, describes the calls that caused it. */
  near?: string | undefined;
}

/** The calls of one method in the whole cluster. */
export interface MethodRow extends Rates {
  method: string;
  /** The method's error codes, most frequent first. */
  codes: string[];
}

/** A service in the whole cluster. */
export interface ServiceRow extends Rates {
  name: string;
  /** Whether it is one of Cell's own roles. */
  isRole: boolean;
  level: Level;
  up: number;
  wanted: number;
  /**
   * The service's `--keep` value, the replicas that the cluster maintains: "3", "every-node". Null for a service that
   * is a node's own, or runs under `cell run`.
   */
  keep: string | null;
  notes: string[];
  places: PlaceRow[];
  instances: InstanceRow[];
  methods: MethodRow[];
}

/** A member of the cluster. */
export interface NodeRow {
  name: string;
  region: string;
  zone: string;
  state: string;
  level: Level;
  version: string;
  isSelf: boolean;
  /** The round-trip time from the gateway's node. */
  rttMs: number | null;
  /** The total CPU use of the instances that are shown. */
  cpuShare: number;
  memoryBytes: number;
  /** Why the node has no metrics, unless `Overview.findings` already reports the cause. */
  note: string | null;
}

/** The calls of one service to another, as the called one has timed them. */
export interface CallRow extends Rates {
  /** The calling service. Empty for commands and scripts, "*" for unnamed other services. */
  from: string;
  to: string;
  level: Level;
}

/** The cluster at one moment. Lists are sorted by name, and findings by `rankOf`. */
export interface Overview {
  /** The calls of the user's services. */
  total: Rates;
  findings: ClusterFinding[];
  nodes: NodeRow[];
  services: ServiceRow[];
  calls: CallRow[];
}

/** One step of a service's graphs: calls and errors a second, p50 and p99 in microseconds. */
export type Point = [calls: number, errors: number, p50: number | null, p99: number | null];

/** The newest points of each service. All lists end at the same time. */
export interface HistoryPart {
  stepMs: number;
  pointsMax: number;
  points: [service: string, points: Point[]][];
}

/** A line of `/_cell/live`. The first has the whole history, later ones the points that are new. */
export interface LiveLine {
  overview: Overview;
  history: HistoryPart;
  /** The gateway's clock, in epoch milliseconds. */
  time: number;
  /** Absent until the nodes have answered again. */
  inventory?: Inventory | undefined;
}

/** One line of a log. */
export interface LogRow {
  /** Epoch milliseconds. */
  time: number;
  node: string;
  instance: string;
  stream: string;
  text: string;
}

/** A line of `/_cell/logs`. */
export interface LogBatch {
  rows: LogRow[];
  /** Lines that were left out because too many came. */
  skipped: number;
  /** Logs that are not followed because there are too many. */
  unfollowed: number;
}

/** The last line of `/_cell/log-search`. Empty objects come before it while the nodes search. */
export interface LogAnswer {
  /** The newest lines that match, oldest first. None is missing between them. */
  rows: LogRow[];
  /** The `until` of the search for older lines; null if there are none. */
  older: number | null;
  /** The latest time before which a searched log has lost lines; null if none has. */
  keptSince: number | null;
  /** Says of each node that gave no lines why. */
  missing: string[];
}
