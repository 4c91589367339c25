import { CellError, toCellError } from "../../base/mod.ts";
import type { Link } from "../../net/mod.ts";
import { type Directory, DOUBT_MS, type Endpoint } from "../../rpc/routing/mod.ts";
import { DEFAULT_LIMITS } from "../../rpc/mod.ts";
import { isOpenName, isSandboxed, signedSchema } from "../../service/mod.ts";
import { canaryFor, CanaryProxy } from "./canary_proxy.ts";
import { dialBest } from "./best_instance.ts";
import { instancesForConnection } from "./instances_for_connection.ts";
import type { BridgeTarget } from "./bridge_target.ts";
import { refuse } from "./refuse_client.ts";
import { BridgedConnection } from "./bridged_connection.ts";

const GOING_DOWN = "the node agent of this machine is going down";

/** Connects each of its clients to the best instance of one service, and watches over those instances. */
export class Bridge {
  #clients = 0;
  #isDraining = false;
  readonly #connections = new Map<BridgedConnection, Endpoint>();
  /** The release number of the service's canary. */
  #canary: number | undefined;
  /** For an open service: the species that the proxy offers. */
  #signedSpecies: string | undefined;
  /** The proxy for the calls during a canary, and for those of an open service. Created when a client first needs it. */
  #proxy: Promise<CanaryProxy> | undefined;

  constructor(private readonly target: BridgeTarget, private readonly directory: Directory) {
    directory.onChange?.(() => void this.#doubtMissing());
  }

  /** Clients that are connected, or wait to be. */
  get clients(): number {
    return this.#clients;
  }

  /** Serves a client of the service `caller`. Resolves when the client has disconnected or was refused. */
  async serve(client: Link, caller: string | undefined): Promise<void> {
    const { connectionsMax } = DEFAULT_LIMITS;
    if (caller !== this.target.caller) {
      return refuse(client, "permission", `this bridge is for ${this.target.caller}: ask the node agent for another`);
    }
    if (this.#clients >= connectionsMax) return refuse(client, "limit", `the bridge has ${connectionsMax} clients`);
    this.#clients++;
    try {
      const isOpen = isOpenName(this.target.service);
      await (isOpen ? this.#followSignedTypes() : this.checkForCanary());
      await (isOpen || this.#canary !== undefined ? this.#serveByProxy(client) : this.#carry(client));
    } catch (thrown) {
      const { code, message } = toCellError(thrown);
      refuse(client, code === "PERMISSION_DENIED" || code === "UNAUTHENTICATED" ? "permission" : "draining", message);
    } finally {
      this.#clients--;
    }
  }

  /** Lets the calls in flight finish, and closes each connection after its last one. */
  drain(): void {
    this.#isDraining = true;
    for (const connection of this.#connections.keys()) connection.drain(GOING_DOWN);
    this.#closeProxy();
  }

  /** Has the clients connect again if a canary has begun or ended since they connected. */
  checkForCanary(): void {
    const { service, species } = this.target;
    const canary = canaryFor(this.directory.keptSpecies?.(service), species)?.release;
    if (canary !== this.#canary) this.#closeProxy();
    this.#canary = canary;
    if (canary === undefined) return;
    for (const connection of this.#connections.keys()) connection.drain("a canary has begun");
  }

  /** Has the clients connect again if the author has published other types since they connected. */
  async #followSignedTypes(): Promise<void> {
    const { species } = await signedSchema(this.target.service);
    if (species !== this.#signedSpecies) this.#closeProxy();
    this.#signedSpecies = species;
  }

  async #serveByProxy(client: Link): Promise<void> {
    if (this.#isDraining) throw new CellError("UNAVAILABLE", GOING_DOWN);
    const opening = this.#proxy ??= CanaryProxy.open(this.target);
    const proxy = await opening.catch((error: unknown) => {
      if (this.#proxy === opening) this.#proxy = undefined;
      throw error;
    });
    await proxy.serve(client);
  }

  #closeProxy(): void {
    void this.#proxy?.then((proxy) => proxy.close(), () => {
      // Ignore a failure to open the proxy: the clients that waited for it have already received the error.
    });
    this.#proxy = undefined;
  }

  async #carry(client: Link): Promise<void> {
    const { service, species } = this.target;
    // Listing once subscribes the directory to changes.
    await this.directory.list(service);
    // Never bridge a sandboxed client to a local instance. The instance would see the bridge as its peer, and so trust
    // any caller name that the client puts in a request.
    const instances = await instancesForConnection(this.directory, service, species);
    const found = instances.filter(({ distance }) => distance > 0 || !isSandboxed(client.peer));
    if (found.length === 0) {
      throw new CellError("UNAVAILABLE", `${service} runs on this machine now: connect to it there`);
    }
    const { endpoint, link } = await dialBest(found, species);
    const connection = new BridgedConnection(client, link);
    this.#connections.set(connection, endpoint);
    if (this.#isDraining) connection.drain(GOING_DOWN);
    await connection.closed;
    this.#connections.delete(connection);
  }

  /**
   * Pings the instances that the cluster no longer lists as healthy. After a power loss, the cluster notices long
   * before the transport does.
   */
  async #doubtMissing(): Promise<void> {
    const listed = await this.directory.list(this.target.service).catch((): Endpoint[] => []);
    for (const [connection, { id, place, distance }] of this.#connections) {
      const isWell = listed.some((now) => now.id === id && now.place === place && now.isSilent !== true);
      if (distance > 0 && !isWell) connection.doubt(DOUBT_MS);
    }
  }
}
