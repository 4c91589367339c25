import { notStartedError, SECOND, toCellError } from "../../base/mod.ts";
import type { Directory, Endpoint, RemoteService, TransportChoice } from "../../rpc/routing/mod.ts";
import type { NetworkDialer } from "../network/mod.ts";
import type { ForeignName } from "./foreign_name.ts";
import { parseRecord, type ServiceRecord } from "./service_record.ts";

/** The built-in service through which the records of public services are written to and read from the DHT. */
export const DHT_SERVICE = "dht";

/** How often an active client fetches the instance list of another cluster's service from the DHT. */
const FRESH_MS = 15 * SECOND;
/** The minimum interval between reads by a client that reaches no instance. DHT nodes rate-limit each address. */
const RETRY_MS = 1 * SECOND;
const FAR = 3;

/** The record of a foreign service. Throws NOT_FOUND if there is none, FAILED_PRECONDITION without a `dht` role. */
export async function fetchRecord(
  dht: Pick<RemoteService, "call">,
  { service, cluster }: ForeignName,
): Promise<ServiceRecord> {
  const attempted = `looking for ${service} of the cluster ${cluster}`;
  const found = await dht.call("get", [{ key: service, author: cluster, plain_salt: true }]).catch(
    (thrown: unknown) => {
      const { code, message } = toCellError(thrown);
      if (code !== "NOT_FOUND") throw notStartedError("UNAVAILABLE", `${attempted}: ${message}`);
      const advice = "`cell deploy dht --bootstrap HOST:PORT` starts one";
      throw notStartedError("FAILED_PRECONDITION", `${attempted}: no node of the DHT runs here: ${advice}`);
    },
  ) as { value: unknown } | null;
  const record = typeof found?.value === "string" ? parseRecord(found.value) : undefined;
  if (record !== undefined && record.instances.length > 0) return record;
  const why = found !== null && record === undefined
    ? "its record cannot be read. Update cell on this node."
    : "the DHT has no record of it. It has to run there with public = true in its cell.toml, and both clusters' dht " +
      "roles have to be in one network. See cell help guide federation.";
  throw notStartedError("NOT_FOUND", `${attempted}: ${why}`);
}

/** The instances of a service of another cluster. */
export class FederatedDirectory implements Directory {
  #reading: Promise<Endpoint[]> | undefined;
  #readAtMs = -Infinity;
  #known: Endpoint[] = [];

  /** It closes `dht` and `dialer` when it is closed. */
  constructor(
    private readonly name: ForeignName,
    private readonly dht: Pick<RemoteService, "call" | "close">,
    private readonly dialer: NetworkDialer,
  ) {}

  /** Lists the instances. While the DHT fails it returns the last known ones, which may still work. */
  list(): Promise<readonly Endpoint[]> {
    return this.#read(FRESH_MS).catch(() => this.#known);
  }

  find(): Promise<Endpoint[]> {
    return this.#read(RETRY_MS);
  }

  close(): void {
    this.dialer.close();
    void this.dht.close();
  }

  #read(ageMsMax: number): Promise<Endpoint[]> {
    if (performance.now() - this.#readAtMs < ageMsMax) return this.#reading!;
    this.#readAtMs = Infinity;
    return this.#reading = fetchRecord(this.dht, this.name).then((record) => this.#known = this.#endpointsOf(record))
      .finally(() => this.#readAtMs = performance.now());
  }

  #endpointsOf({ instances, relays }: ServiceRecord): Endpoint[] {
    return instances.map((known) => ({
      id: `${known.nodeId}/${known.instance}`,
      species: known.species,
      release: known.release ?? undefined,
      distance: FAR,
      place: known.endpoints.join(),
      dial: async (transport: TransportChoice) => {
        const { dialForeign } = await import("./dial_foreign.ts");
        return await dialForeign(this.name, known, relays, transport, this.dialer);
      },
    }));
  }
}
