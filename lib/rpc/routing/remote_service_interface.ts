import type { CellError } from "../../base/mod.ts";
import type { LinkTransport } from "../../net/mod.ts";
import type { CallTiming, Hello, ServerStats } from "../call_conventions/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import type { Priority } from "../../net/wire/mod.ts";
import type { CallOptions } from "../client/mod.ts";
import type { ReleaseAffinity, RunningRelease } from "./release_affinity.ts";
import type { RouteView } from "./routing_state_view.ts";
import type { RoutingOptions } from "./routing_options.ts";
import type { InstanceProber } from "./instance_stats_prober.ts";
import type { TransportChoice } from "./transport_choice.ts";
import type { StepOwner } from "../recording/mod.ts";

/** The options of a service client. */
export interface ConnectServiceOptions {
  /** The deadline of every call. @default what the method's options say, else 30_000; none for calls with streams */
  timeoutMs?: number;
  /** The schema that the caller was compiled against. @default the schema of the instance that answers */
  schema?: Schema;
  /** The calling service's name. */
  callerService?: string;
  /** See `ClientOptions`. */
  answerBytesMax?: number;
  /**
   * The transport to use. "uds" and "shm" reach only this machine; "quic" and "tls" use the network even for local
   * instances. If the transport cannot be used, calls fail with FAILED_PRECONDITION and the reason.
   *
   * @default $CELL_TRANSPORT, else "auto": the fastest that works
   */
  transport?: TransportChoice;
  /** Routing options that override the service's `[cell.routing]`. */
  routing?: RoutingOptions;
}

/**
 * The transport of a client's connections; "mixed" if they differ, as when only some have switched to shared memory.
 */
export type TransportInUse = LinkTransport | "mixed";

/** The options of one call, which override the client's. */
export interface RemoteCallOptions
  extends Pick<CallOptions, "timeoutMs" | "signal" | "trace" | "http" | "span" | "requestId"> {
  /** The call's priority on an overloaded server. @default that of the parent call, else the client's */
  priority?: Priority;
  /** Gets the call's waits for an instance. @default the parent call */
  stepOwner?: StepOwner;
  /** For "consistent-hash": the call's key, in place of the one in its arguments. */
  key?: string;
  /** Steers the call to the old or the new release during a canary or rollout. */
  affinity?: ReleaseAffinity;
  /** See `RoutingOptions`. */
  attempts?: number;
  /** False keeps this call from being hedged. */
  hedge?: boolean;
  /** Called after each attempt. A call with this option is not hedged. */
  onAttempt?(attempt: AttemptReport): void;
}

/** The report on one attempt of a call. For a stream, `tookMs` is the time to the first item. */
export interface AttemptReport {
  readonly instance: string;
  readonly transport: LinkTransport;
  readonly tookMs: number;
  readonly error: CellError | undefined;
  /** The queue time and handler time, if the instance reports them. */
  readonly timing: CallTiming | undefined;
}

/**
 * The client of a service, addressed by name. It finds an instance at the first call, and reconnects after a restart.
 * It retries calls that certainly did not start, and idempotent calls whose connection broke.
 */
export interface RemoteService extends AsyncDisposable {
  readonly service: string;
  /** The schema that calls are made with: the pinned one, else the server's. */
  schema(): Promise<Schema>;
  /** Like `schema`, but synchronous and not counted as a call; undefined while no instance is connected. */
  connectedSchema(): Schema | undefined;
  hello(): Promise<Hello>;
  stats(): Promise<ServerStats>;
  /**
   * Whether `method` returns a stream, and so must be called with `stream`. Throws NOT_FOUND, suggesting similar names.
   */
  isStream(method: string): Promise<boolean>;
  /** Calls a method with a single result. A stream parameter's argument is an AsyncIterable. */
  call(method: string, args: readonly unknown[], options?: RemoteCallOptions): Promise<unknown>;
  /**
   * Calls a method without streams, and blocks the event loop until the answer arrives. It needs an existing connection
   * in shared memory: connect with the transport "shm", or make some calls first. It never retries; an error has
   * `data.started === false` if the call was not executed. Throws FAILED_PRECONDITION, with advice, if a synchronous
   * call is not possible.
   */
  callSync(method: string, args: readonly unknown[], options?: RemoteCallOptions): unknown;
  /** Calls a method whose result is a stream. */
  stream(method: string, args: readonly unknown[], options?: RemoteCallOptions): AsyncGenerator<unknown, void, void>;
  /** Returns the transport of the connections that currently get calls; undefined while there are none. */
  transport(): TransportInUse | undefined;
  /** The instances as this client sees them, and its counters. */
  route(): RouteView;
  /**
   * Returns the running releases that this client has reached. If several run, it connects to the new ones first, for at
   * most half a second. It starts no instance, and never throws.
   */
  releases(): Promise<RunningRelease[]>;
  /** Returns a prober, which measures the instances without calling the service's methods. */
  prober(): InstanceProber;
  /** Cancels what is in flight; later calls fail. */
  close(): Promise<void>;
}
