/** The counters of this node's processes, for the dashboard of another node: part of `AgentMethods`. */
import type { CallTotals } from "../../net/wire/mod.ts";
import type { RecordedSpan } from "../../rpc/recording/mod.ts";

/** The counters that a process reports about itself. */
export interface ProcessCounters {
  uptimeMs: number;
  inFlight: number;
  /** Calls that have ended, and the ones of them that failed. */
  calls: number;
  errors: number;
  /** The detailed call totals; null from a process of an older version. */
  totals: CallTotals | null;
}

/** One process of a service at one moment. */
export interface ProcessReading {
  service: string;
  /** SERVICE@NUMBER of a deployed instance, else the service's name. */
  instance: string;
  pid: number;
  /** CPU time since its start. Null where the kernel does not tell, and for a role inside the agent's process. */
  cpuMs: number | null;
  /** The process's private memory. It is null in the same cases as `cpuMs`. */
  memoryBytes: number | null;
  /** The process's own counters; null if it did not answer in time. */
  counters: ProcessCounters | null;
}

/** Spans of one process, in the order of their ends. */
export interface ProcessSpans {
  service: string;
  instance: string;
  spans: RecordedSpan[];
}

/** By instance, the id of the last span that a reader has. */
export type SpanCursors = { [instance: string]: string };

/** The size of a node's machine. */
export interface Capacity {
  cores: number;
  memoryBytes: number;
}

/** The size of a memory or disk, and the part that the node can still use. */
export interface Space {
  bytes: number;
  freeBytes: number;
}

/** A disk under the home. `folder` is its first folder there, and empty for the home's own disk. */
export interface DiskSpace extends Space {
  folder: string;
}

/** How full a node's machine is. */
export interface MachineUsage {
  /** The machine's memory, or a tighter limit of the agent's control group. Null where the kernel does not tell. */
  memory: Space | null;
  disks: DiskSpace[];
}

/** One gateway's answers for a service in steps of 10 s, newest first, for at most an hour. */
export interface SiteRequests {
  service: string;
  requests: number[];
  /** The answers with a status from 500. */
  errors: number[];
}

/** The methods of the service `nucleus` that report metrics and spans. */
export interface ReadingsApi {
  /** All cores and memory of this node, used or not. */
  capacity(): Promise<Capacity>; // @remote @idempotent
  /** The free memory and disk space of this node. */
  usage(): Promise<MachineUsage>; // @remote @idempotent
  /** Asks this node's gateway for its recent requests. Empty without a gateway. */
  gatewayRequests(): Promise<SiteRequests[]>; // @remote @idempotent
  /** Asks every process of this node for its counters, deployed or not. Sorted by service and number. */
  readings(): Promise<ProcessReading[]>; // @remote @idempotent
  /** Returns the results of `status`, `instances`, `findings` and `readings`, compressed for nodes that poll them. */
  compressedReport(): Promise<Uint8Array>; // @remote @idempotent
  /** Asks every process of this node for the new spans of the dashboard's traces. */
  spans(cursors: SpanCursors): Promise<ProcessSpans[]>; // @remote @idempotent
}
