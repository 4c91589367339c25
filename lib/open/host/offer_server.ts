import { ANYONE, CellError, certainlyNotStarted, DRAIN_GRACE_MS, MIB, outageOf, toCellError } from "../../base/mod.ts";
import { createServer, type Handler, ownRefusal, type RpcServer } from "../../rpc/mod.ts";
import type { RemoteService } from "../../rpc/routing/mod.ts";
import type { Method, Schema } from "../../schema/mod.ts";
import { openService } from "../../service/mod.ts";

/** The limits of one offer for all strangers together. Beyond `connectionsMax`, the oldest idle connection gives way. */
const LIMITS = { messageBytesMax: 1 * MIB, connectionCallsMax: 128, callsMax: 1024, connectionsMax: 512 } as const;

/**
 * Answers strangers for one local service. It knows the types itself, so only a call wakes the service. Each call is
 * decoded and made anew, so nothing passes but its arguments, its deadline and its cancellation.
 */
export class OfferServer {
  readonly server: RpcServer;
  readonly #client: RemoteService;

  constructor(localService: string, schema: Schema) {
    // Only this machine has made the offer, and the process has no certificate for others.
    const client = this.#client = openService(localService, {
      schema,
      callerService: ANYONE,
      transport: "uds",
      // A lent service must not make this process decode more than it could pass on.
      answerBytesMax: LIMITS.messageBytesMax,
    });
    const handlers = Object.entries(schema.methods).map(([name, method]) => [name, forwarder(client, name, method)]);
    this.server = createServer({ schema, handlers: Object.fromEntries(handlers), instance: "host", limits: LIMITS });
  }

  /** Tells the callers to connect again, and lets their calls finish. */
  async close(): Promise<void> {
    await this.server.drain(DRAIN_GRACE_MS);
    await this.#client.close();
  }
}

function forwarder(client: RemoteService, name: string, { resultStream, timeoutMs }: Method): Handler {
  const call = (...args: unknown[]): Promise<unknown> => client.call(name, args, { timeoutMs: Infinity }).catch(passOn);
  async function* stream(...args: unknown[]): AsyncGenerator<unknown> {
    try {
      yield* client.stream(name, args);
    } catch (error) {
      passOn(error);
    }
  }
  return { fn: resultStream ? stream : call, options: timeoutMs === undefined ? {} : { timeoutMs } };
}

/**
 * Rethrows a call's error. If the call has not started, another host may take it. The reason stays here, since it may
 * quote this machine's paths, logs and other services.
 */
function passOn(thrown: unknown): never {
  const error = toCellError(thrown);
  // The worker has removed the details from its own errors. This one is about the connection to the worker.
  if (outageOf(error)?.service !== undefined && !certainlyNotStarted(error)) {
    throw new CellError(error.code, "the service was lost during the call", { retryable: error.retryable });
  }
  if (!certainlyNotStarted(error)) throw error;
  if (error.code === "RESOURCE_EXHAUSTED" || error.code === "DEADLINE_EXCEEDED") throw ownRefusal(error);
  const message = `the service cannot take calls on this host now (${error.code})`;
  throw ownRefusal(new CellError("UNAVAILABLE", message, { data: { started: false } }));
}
