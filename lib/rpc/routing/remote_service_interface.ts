import type { CellError } from "../../base/mod.ts";
import type { LinkTransport } from "../../net/mod.ts";
import type { CallTiming, Hello, ServerStats } from "../call_conventions/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import type { Priority } from "../../net/wire/mod.ts";
import type { RouteView } from "./routing_state_view.ts";
import type { RoutingOptions } from "./routing_options.ts";
import type { InstanceProber } from "./instance_stats_prober.ts";
import type { TransportChoice } from "./transport_choice.ts";

/** How a client of a service calls. */
export interface ConnectServiceOptions {
  /** The deadline of every call. @default what the method's options say, else 30_000; none for calls with streams */
  timeoutMs?: number;
  /** What the caller was compiled against. @default the schema of the instance that answers */
  schema?: Schema;
  /** The calling service's name. */
  callerService?: string;
  /**
   * What moves the bytes. "uds" and "shm" reach this machine only, "quic" and "tls" go over the network even to it. Where
   * they do not work they fail with FAILED_PRECONDITION, which says why.
   *
   * @default $CELL_TRANSPORT, else "auto": the fastest that works
   */
  transport?: TransportChoice;
  /** Wins over what the service says in its `[cell.routing]`. */
  routing?: RoutingOptions;
}

/** What moves the bytes of a client's connections; "mixed" while some of them have moved into shared memory. */
export type TransportInUse = LinkTransport | "mixed";

/** How one call differs from the client's options. */
export interface RemoteCallOptions {
  timeoutMs?: number;
  signal?: AbortSignal;
  /** @default that of the call that this one is part of, else the client's */
  priority?: Priority;
  /** The W3C `traceparent` that the call continues. @default that of the call that this one is part of */
  trace?: string;
  /** The HTTP request behind the call: see `Metadata.http`. */
  http?: Uint8Array;
  /** See `Metadata.span`. @default a new span, if this call is part of a recorded one */
  span?: string;
  /** For "consistent-hash": the call's key, in place of the one in its arguments. */
  key?: string;
  /** From 0 to below 1. While a release is on trial, all calls with the same lot go to the same release. */
  trialLot?: number;
  /** See `RoutingOptions`. */
  attempts?: number;
  /** False keeps this call from being hedged. */
  hedge?: boolean;
  /** Hears of each attempt when it is over. Such a call is not hedged. */
  onAttempt?(attempt: AttemptReport): void;
}

/** One attempt of a call. Of a stream it tells the time until the first item. */
export interface AttemptReport {
  readonly instance: string;
  readonly transport: LinkTransport;
  readonly tookMs: number;
  readonly error: CellError | undefined;
  /** Where the instance says that the time went; undefined if it does not. */
  readonly timing: CallTiming | undefined;
}

/**
 * A service by its name. Finds an instance at the first call, connects again after the service restarted, and makes calls
 * again that certainly did not start or, with an idempotent method, whose connection broke.
 */
export interface RemoteService {
  readonly service: string;
  /** The schema that calls are made with: the pinned one, else the server's. */
  schema(): Promise<Schema>;
  /** The same without waiting, and without counting as a call; undefined while no instance is connected. */
  connectedSchema(): Schema | undefined;
  hello(): Promise<Hello>;
  stats(): Promise<ServerStats>;
  /** Whether `method` is called with `stream`. Throws NOT_FOUND, with near names. */
  isStream(method: string): Promise<boolean>;
  /** Calls a method with a single result. A stream parameter's argument is an AsyncIterable. */
  call(method: string, args: readonly unknown[], options?: RemoteCallOptions): Promise<unknown>;
  /**
   * Calls a method that takes and returns single values, and returns when the answer is there; the event loop has no turn
   * meanwhile. Needs a connection that exists and is in shared memory: after connecting with the transport "shm", or after
   * some calls. It makes one attempt: an error that `call` would try again after is thrown, with `data.started === false`
   * when the call was not executed. Throws FAILED_PRECONDITION, which says what to do, when it is not possible.
   */
  callSync(method: string, args: readonly unknown[], options?: RemoteCallOptions): unknown;
  /** Calls a method whose result is a stream. */
  stream(method: string, args: readonly unknown[], options?: RemoteCallOptions): AsyncGenerator<unknown, void, void>;
  /** What the connections that calls are given to use now; undefined while there is none. */
  transport(): TransportInUse | undefined;
  /** The instances as this client sees them, and its counters. */
  route(): RouteView;
  /** Looks at the instances without calling a method. */
  prober(): InstanceProber;
  /** Cancels what is in flight; later calls fail. */
  close(): Promise<void>;
}
