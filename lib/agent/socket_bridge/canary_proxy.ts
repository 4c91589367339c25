import { certainlyNotStarted, COMMAND_SERVICE, toCellError } from "../../base/mod.ts";
import type { Link } from "../../net/mod.ts";
import { createServer, type Handler, ownRefusal, type RpcServer } from "../../rpc/mod.ts";
import { type KeptCanary, type KeptSpecies, type RemoteService, ServiceClient } from "../../rpc/routing/mod.ts";
import type { Method, Schema } from "../../schema/mod.ts";
import { chooseDirectory, isOpenName, openService, signedSchema } from "../../service/mod.ts";
import type { BridgeTarget } from "./bridge_target.ts";

/**
 * Returns the canary that should get a share of a client's calls. Undefined if the client's `species` is an old API
 * version.
 */
export function canaryFor(kept: KeptSpecies | undefined, species: string | undefined): KeptCanary | undefined {
  const isOld = species !== undefined && kept?.species.includes(species) && !kept.newest?.includes(species);
  return isOld ? undefined : kept?.canary;
}

/**
 * Serves a bridge's clients during one canary. A generated client makes all its calls on one connection, so copying frames
 * would send them all to one release. This proxy forwards each call with Cell's own client, which gives the canary its share.
 * It also serves the clients of an open service, which so get the signed types, the choice of hosts and the samples.
 */
export class CanaryProxy {
  readonly #server: RpcServer;

  /** Connects to the service, and offers the types of the release before the canary. Throws as a call does. */
  static async open({ caller, service }: BridgeTarget): Promise<CanaryProxy> {
    if (isOpenName(service)) {
      const schema = await signedSchema(service);
      return new CanaryProxy(schema, openService(service, { schema }));
    }
    const clientOf = (schema?: Schema): RemoteService =>
      new ServiceClient(service, chooseDirectory(service, "auto"), {
        ...schema && { schema },
        ...caller !== COMMAND_SERVICE && { callerService: caller },
      });
    const untyped = clientOf();
    const schema = await untyped.schema().finally(() => untyped.close());
    return new CanaryProxy(schema, clientOf(schema));
  }

  constructor(schema: Schema, private readonly client: RemoteService) {
    const handlers = Object.entries(schema.methods).map(([name, method]) => [name, forwarder(client, name, method)]);
    this.#server = createServer({ schema, handlers: Object.fromEntries(handlers), instance: `${schema.name}-bridge` });
  }

  /** Resolves when the client is gone. */
  serve(client: Link): Promise<void> {
    return new Promise((resolve) => this.#server.accept(client, resolve));
  }

  /** Tells the clients to connect again. Resolves when their last call has ended, however long a stream lasts. */
  async close(): Promise<void> {
    await this.#server.drain(Infinity);
    await this.client.close();
  }
}

/**
 * Returns a handler that forwards one method to `client`. The forwarded call inherits the deadline, priority, trace and
 * cancellation of the incoming call.
 */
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
 * Rethrows a forwarded call's error so that it keeps `started: false`, which a server normally removes from a handler's
 * error.
 */
function passOn(thrown: unknown): never {
  const error = toCellError(thrown);
  throw certainlyNotStarted(error) ? ownRefusal(error) : error;
}
