import { SECOND } from "../../base/mod.ts";
import type { Directory, Endpoint } from "../../rpc/routing/mod.ts";
import { createClient, outsideCalls, type RpcClient } from "../../rpc/mod.ts";
import { DHT_SERVICE } from "./federated_directory.ts";

/**
 * How often an instance that is published to other clusters looks for `dht` instances to which it has not announced
 * itself.
 */
const POLL_MS = 1 * SECOND;
/**
 * The maximum number of this cluster's `dht` instances to which a public service announces itself. Each relays
 * connections for the service, and one writes its DHT record.
 */
const ROLES_MAX = 64;
/** The number of polls in a row without a `dht` after which that is logged. After a boot, the role needs a moment. */
const LONELY_POLLS = 10;

/** Tells every `dht` role of the cluster that this instance is public, for as long as it is open. */
export class ServiceAnnouncer {
  /** The connection to each role, by endpoint; undefined while it is being dialed. */
  readonly #told = new Map<string, RpcClient | undefined>();
  readonly #timer = setInterval(() => void this.#poll(), POLL_MS).unref();
  #lonelyPolls = 0;
  #isClosed = false;

  /**
   * `roles` finds the cluster's `dht` instances, and is closed with the announcer. `clusters` are the keys of the
   * clusters that the service's access list admits.
   */
  constructor(
    private readonly roles: Directory,
    private readonly service: string,
    private readonly clusters: readonly string[],
    private readonly log: (line: string) => void,
  ) {
    void this.#poll();
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
    this.roles.close?.();
    for (const client of this.#told.values()) void client?.close();
  }

  async #poll(): Promise<void> {
    const endpoints = await this.roles.list(DHT_SERVICE).catch(() => []);
    this.#lonelyPolls = endpoints.length === 0 ? this.#lonelyPolls + 1 : 0;
    if (this.#lonelyPolls === LONELY_POLLS) {
      this.log("warn: public = true has no effect, because no dht runs in this cluster: cell deploy dht");
    }
    for (const endpoint of endpoints) {
      if (this.#isClosed || this.#told.has(endpoint.id) || this.#told.size === ROLES_MAX) continue;
      this.#told.set(endpoint.id, undefined);
      // Ignore a `dht` instance that has stopped or is not ready yet. The next poll tries it again.
      void outsideCalls(() => this.#tell(endpoint)).catch(() => {}).finally(() => this.#told.delete(endpoint.id));
    }
  }

  async #tell(endpoint: Endpoint): Promise<void> {
    const link = await endpoint.dial(endpoint.distance === 0 ? "uds" : "auto");
    await using client = createClient(link, { service: DHT_SERVICE, callerService: this.service });
    this.#told.set(endpoint.id, client);
    if (!this.#isClosed) await Array.fromAsync(client.stream("expose", [{ clusters: this.clusters }]));
  }
}
