import { CellError } from "../../base/mod.ts";
import type { LocalPeer, Peer } from "../../net/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import type { TraceSampler } from "../recording/mod.ts";
import type { ServerLimits, Tracer } from "../call_conventions/mod.ts";
import type { ProcessOrigin } from "./caller_identity.ts";
import type { Handler } from "./served_method.ts";

/** An entry for the service's log. */
export interface ServerLogEntry {
  level: "debug" | "info" | "warn" | "error";
  message: string;
  method?: string;
  /** The original error, with its stack. */
  error?: Error;
}

/** The options of `createServer`. */
export interface ServerOptions {
  schema: Schema;
  /** The handlers by method name. Every method of the schema needs one. */
  handlers: Record<string, Handler>;
  /** This process's name among the service's instances. */
  instance: string;
  limits?: Partial<ServerLimits>;
  log?: (entry: ServerLogEntry) => void;
  /**
   * Returns an error if a peer may not call this server. It is called at a connection's first request, and the result
   * applies to all its requests. Local processes may always call the reserved methods, so that operators can inspect
   * the server. If it throws, the request fails and the next request calls it again. @default every peer may call
   */
  authorize?: (peer: Peer) => CellError | undefined;
  /**
   * Returns an error if an authorized peer may not make this particular call. It runs before the arguments are decoded.
   * @default no restriction
   */
  restrict?: ((peer: Peer, method: string, claimedService?: string) => CellError | undefined) | undefined;
  /**
   * Identifies a local process; undefined if that is not possible yet. It is called whenever a handler reads its
   * caller.
   * @default each process's own claim is trusted
   */
  originOf?: (peer: LocalPeer) => ProcessOrigin | undefined;
  /** Throws unless the peer may mark a call as the delivery of an event. @default every peer may */
  assertDeliverer?: (peer: Peer) => void;
  /** Removes secrets from the message of a handler's error, which callers log and spans show. @default none */
  redact?: ((message: string) => string) | undefined;
  /**
   * Whether the server protects itself from overload: by a limit for each method that follows its latency
   * (`../admission/adaptive_concurrency_limit.ts`), and a queue for handlers that compute
   * (`../admission/time_slicer.ts`). @default false
   */
  shedsLoad?: boolean;
  /**
   * Answers an operator's request, which only the owner's processes outside of a sandbox may send. It is no method of the
   * schema, so no client, gateway or other service can name it. @default every request is NOT_FOUND
   */
  manage?: (request: string, args: unknown[]) => unknown;
  /** Returns the routing hints to include in `hello`. */
  advice?: () => object;
  /** Samples calls and exports their spans. @default no call is recorded */
  tracer?: Tracer | undefined;
  /** Chooses the calls that begin a trace for the dashboard. @default the dashboard gets no spans */
  sampler?: TraceSampler | undefined;
}
