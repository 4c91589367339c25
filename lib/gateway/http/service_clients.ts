import { addCount, type CellError, didYouMean, toCellError } from "../../base/mod.ts";
import { isServiceName, NUCLEUS } from "../../host/home/mod.ts";
import type { RemoteService } from "../../rpc/routing/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { openService } from "../../service/mod.ts";
import { causedBy, quoted, refusal } from "../http_mapping/mod.ts";
import { assertListAdmits, type Grant } from "../access/mod.ts";
import type { ClusterView, UserServices } from "../cluster/mod.ts";
import type { BusyClient } from "../context/mod.ts";
import { unstartedError } from "./outage_errors.ts";

/**
 * The maximum number of concurrent lookups of service names that the gateway does not know. Each asks the whole
 * cluster.
 */
export const SEARCHES_MAX = 16;
/**
 * The maximum number of streams on one of the gateway's RPC clients. A connection carries 1,024 calls at once, and more
 * would have to wait.
 */
const STREAMS_PER_CLIENT = 1000;
/** The maximum number of open streams: half of the calls that one instance accepts. */
export const STREAMS_MAX = 8000;
/** The maximum number of streams per token, so that one token cannot use them all. */
export const STREAMS_PER_GRANT_MAX = 4000;

/** A reservation for one stream on a client. */
export interface StreamSlot {
  readonly client: RemoteService;
  /** Aborts when a gateway that stops has no more time for the stream. */
  readonly timeUp: AbortSignal;
  release(): void;
}

/** The gateway's clients of services. Streams have clients of their own, so that they never hold up plain calls. */
export class ServiceClients {
  readonly #clients = new Map<string, RemoteService>();
  readonly #connecting = new Map<string, Promise<Schema>>();
  /**
   * Records which connections have passed the check that the service's access list admits the gateway. A connection is
   * identified by its schema object.
   */
  readonly #admitted = new WeakSet<Schema>();
  readonly #forStreams = new Set<{ readonly client: RemoteService; readonly ending: AbortController; open: number }>();
  /** The number of requests that wait for their response, by service. */
  readonly #requests = new Map<string, number>();
  readonly #streams = new Map<Grant, number>();

  constructor(
    private readonly gateway: {
      name: string;
      view: Pick<ClusterView, "agent" | "hasLostAgent" | "state">;
      services: Pick<UserServices, "names">;
    },
  ) {}

  /**
   * Returns the schema of a user's service, and starts the service if it is scaled to zero. Throws PERMISSION_DENIED
   * for a built-in role, and NOT_FOUND for an unknown name. While the agent is down, an unknown name gives UNAVAILABLE.
   */
  async schemaOf(service: string, grant: Grant): Promise<Schema> {
    if (service === NUCLEUS) throw notForHttp(service);
    if (grant.caller !== undefined) await assertListAdmits(grant.caller, service, this.gateway.view);
    let schema = this.#clients.get(service)?.connectedSchema();
    try {
      schema ??= await this.#connect(service);
      if (!this.#admitted.has(schema)) await this.#admit(service, schema);
    } catch (thrown) {
      const error = toCellError(thrown);
      const isMissing = error.code === "NOT_FOUND";
      throw causedBy(isMissing ? this.#noService(service, grant) : unstartedError(error, service, grant), error);
    }
    if (schema.role !== undefined) throw notForHttp(service);
    return schema;
  }

  /** The client for plain calls, after `schemaOf`. */
  clientOf(service: string): RemoteService {
    return this.#clients.get(service) ?? this.#clients.set(service, this.#open(service)).get(service)!;
  }

  /** Reserves a stream that counts as `weight` streams. Throws RESOURCE_EXHAUSTED if too many are open. */
  slotForStream(service: string, grant: Grant, weight: number = 1): StreamSlot {
    const ofGrant = this.#streams.get(grant) ?? 0;
    const ofAll = this.#streams.values().reduce((sum, n) => sum + n, 0);
    if (ofGrant + weight > STREAMS_PER_GRANT_MAX || ofAll + weight > STREAMS_MAX) {
      throw refusal("RESOURCE_EXHAUSTED", `calling ${service}: too many streams are open at this gateway`);
    }
    const lanes = [...this.#forStreams].filter(({ client }) => client.service === service);
    const lane = lanes.find(({ open }) => open < STREAMS_PER_CLIENT) ??
      { client: this.#open(service), ending: new AbortController(), open: 0 };
    this.#forStreams.add(lane);
    lane.open++;
    this.#streams.set(grant, ofGrant + weight);
    const release = (): void => {
      lane.open--;
      addCount(this.#streams, grant, -weight);
    };
    return { client: lane.client, timeUp: lane.ending.signal, release };
  }

  /** Counts a request for `busy`, until the result is disposed. */
  countRequest(service: string): Disposable {
    addCount(this.#requests, service, 1);
    return { [Symbol.dispose]: () => addCount(this.#requests, service, -1) };
  }

  /** The clients that have requests or streams open. */
  busy(): BusyClient[] {
    const plain = [...this.#requests.keys()].flatMap((service) => this.#clients.get(service) ?? []);
    const streaming = [...this.#forStreams].filter(({ open }) => open > 0);
    return [
      ...plain.map((client) => ({ client, cancel: () => void client.close() })),
      ...streaming.map(({ client, ending }) => ({ client, cancel: () => ending.abort() })),
    ];
  }

  async close(): Promise<void> {
    const clients = [...this.#clients.values(), ...this.#forStreams.values().map(({ client }) => client)];
    await Promise.all(clients.map((client) => client.close()));
  }

  /**
   * Connects to a service and returns its schema. Concurrent requests share one lookup, and an unknown name leaves no
   * state.
   */
  #connect(service: string): Promise<Schema> {
    const running = this.#connecting.get(service);
    if (running !== undefined) return running;
    if (!isServiceName(service)) throw refusal("NOT_FOUND", "the name is not valid");
    const { names } = this.gateway.services;
    const searches = [...this.#connecting.keys()].filter((name) => !names.has(name)).length;
    if (searches >= SEARCHES_MAX && !names.has(service)) throw refusal("NOT_FOUND", "the view does not have it");
    const client = this.clientOf(service);
    const connecting = client.schema().catch((error: unknown) => {
      // Close the client only if it has no connections, because calls may still run on a draining instance.
      if (client.route().counters.connections === 0) {
        this.#clients.delete(service);
        void client.close();
      }
      throw error;
    }).finally(() => this.#connecting.delete(service));
    this.#connecting.set(service, connecting);
    return connecting;
  }

  /**
   * Throws unless the service's access list admits the gateway. Local processes can always read a schema, but HTTP
   * clients must not.
   */
  async #admit(service: string, schema: Schema): Promise<void> {
    const { isRefused } = await this.clientOf(service).hello();
    if (!isRefused) return void this.#admitted.add(schema);
    const remedy = `add "${this.gateway.name}" to [cell.access] allow in its cell.toml, and deploy or run it again`;
    throw refusal("PERMISSION_DENIED", `the access list of ${service} lacks the gateway. If that is wrong, ${remedy}.`);
  }

  #open(service: string): RemoteService {
    return openService(service, { callerService: this.gateway.name });
  }

  #noService(service: string, grant: Grant): CellError {
    if (isServiceName(service) && this.gateway.view.hasLostAgent) {
      return refusal("UNAVAILABLE", `${quoted(service)} cannot be reached while this node's agent is down`);
    }
    const near = didYouMean(service, [...this.gateway.services.names].filter((name) => grant.mayCall(name)));
    return refusal("NOT_FOUND", `there is no service ${quoted(service)}.${near}`);
  }
}

function notForHttp(service: string): CellError {
  return refusal("PERMISSION_DENIED", `${service} is a part of cell itself: the gateway calls only users' services`);
}
