import { answerWithin, CellError, MS, Notifier, notStartedError, SECOND, toCellError } from "../../base/mod.ts";
import type { Link } from "../../net/mod.ts";
import type { Directory, Endpoint, SearchScope, TransportChoice } from "../../rpc/routing/mod.ts";
import { parseSchema, type Schema } from "../../schema/mod.ts";
import type { OpenService } from "../agent_api/mod.ts";
import { type DialHost, dialHost, type HostLink } from "./dial_host.ts";

/** How often a client with connections asks its agent for the vouches, and tries the addresses that are new. */
const FRESH_MS = 15 * SECOND;
/** The minimum interval between two searches of a client that reaches no host. */
const RETRY_MS = 1 * SECOND;
/** How long a call that has lost its last host waits for the known addresses. Dead ones would take seconds. */
const FAILOVER_MS = 500 * MS;
/** A host is near if its round trip is at most twice that of the nearest, plus this. */
const NEAR_SLACK_MS = 15 * MS;
/** The round trips of a dial: TCP, TLS, and the admission. */
const DIAL_ROUND_TRIPS = 3;
const NEAR = 2;
const FAR = 3;

/** The hosts to look for. `accepts` replaces the author's vouches. */
type WantedHosts = OpenService & { accepts?(key: string): boolean };

/** A host that has answered. */
export interface ReachedHost {
  readonly key: string;
  readonly address: string;
  readonly rttMs: number;
}

/**
 * The hosts of an open service. An announcement says neither whose it is nor how far away, so the directory dials all
 * addresses at once. The nearest vouched host answers first, and its connection carries the first call. A host answers a
 * dial by itself, so no service wakes for it.
 */
export class OpenDirectory implements Directory {
  #known: { readonly service: WantedHosts; readonly schema: Schema } | undefined;
  /** By key. */
  readonly #hosts = new Map<string, ReachedHost>();
  /** The addresses that are being dialed. */
  readonly #probing = new Set<string>();
  readonly #probed = new Notifier();
  /** Why the addresses of the last search are no hosts. */
  readonly #failures = new Map<string, CellError>();
  /** The connection of the first host that answered, until a client takes it. */
  #spare: HostLink | undefined;
  readonly #links = new Set<HostLink>();
  readonly #closing = new AbortController();
  #search: Promise<void> | undefined;
  #searchedAtMs = -Infinity;
  #lostAtMs = -Infinity;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** `title` is the name as the caller wrote it. `resolve` is the agent's `resolveOpen` for that name. */
  constructor(
    private readonly title: string,
    private readonly resolve: (isUrgent: boolean) => Promise<WantedHosts>,
    private readonly dial: DialHost = dialHost,
  ) {}

  /** The hosts that have answered, the nearest first, and those behind a relay last. */
  get hosts(): ReachedHost[] {
    return [...this.#hosts.values()].sort((a, b) => relaysTo(a.address) - relaysTo(b.address) || a.rttMs - b.rttMs);
  }

  list(): Promise<readonly Endpoint[]> {
    this.#dropLost();
    return Promise.resolve(this.#endpoints());
  }

  /** "near" returns with the first host. "everywhere" waits until all addresses have answered or failed. */
  async find(_service?: string, reach: SearchScope = "near"): Promise<Endpoint[]> {
    this.#dropLost();
    if (performance.now() - this.#lostAtMs < RETRY_MS) return await this.#failOver();
    if (this.#hosts.size === 0 && this.#probing.size === 0) await this.#searchSoon(false);
    await this.#probes(reach);
    if (this.#hosts.size === 0) {
      await this.#searchSoon(true);
      await this.#probes(reach);
    }
    if (this.#hosts.size === 0) throw this.#noHost();
    return this.#endpoints();
  }

  close(): void {
    this.#closing.abort();
    clearTimeout(this.#timer);
    this.#takeSpare()?.link.close();
  }

  /** Forgets the hosts whose connection has broken, so that no call waits for a dial of a dead machine. */
  #dropLost(): void {
    for (const held of this.#links) {
      const { loss } = held.link;
      const host = this.#hosts.get(held.key);
      if (loss === undefined) continue;
      this.#links.delete(held);
      if (host === undefined) continue;
      this.#hosts.delete(held.key);
      this.#failures.set(host.address, new CellError(loss.code, `the host at ${host.address}: ${loss.message}`));
      this.#lostAtMs = performance.now();
      if (this.#hosts.size > 0) continue;
      // The host itself may live, and only its connection be broken.
      for (const address of this.#known!.service.addresses) if (!this.#probing.has(address)) void this.#probe(address);
    }
  }

  async #failOver(): Promise<Endpoint[]> {
    await answerWithin(this.#probes("near"), Math.max(0, this.#lostAtMs + FAILOVER_MS - performance.now()));
    if (this.#hosts.size === 0) throw this.#noHost();
    return this.#endpoints();
  }

  async #probes(reach: SearchScope): Promise<void> {
    while (this.#probing.size > 0 && (reach === "everywhere" || this.#hosts.size === 0)) {
      await this.#probed.after(this.#probed.count);
    }
  }

  /** Asks the agent and dials the new addresses. Callers share a search, and an urgent one for `RETRY_MS`. */
  #searchSoon(isUrgent: boolean): Promise<void> {
    if (performance.now() - this.#searchedAtMs < RETRY_MS) return this.#search!;
    this.#searchedAtMs = Infinity;
    return this.#search = this.resolve(isUrgent).then((service) => this.#learn(service)).finally(() => {
      this.#searchedAtMs = isUrgent ? performance.now() : -Infinity;
    });
  }

  #learn(service: WantedHosts): void {
    if (this.#closing.signal.aborted) return;
    const isSame = this.#known?.service.schema === service.schema;
    this.#known = { service, schema: isSame ? this.#known!.schema : parseSchema(JSON.parse(service.schema)) };
    this.#review();
    this.#failures.clear();
    const taken = new Set([...this.#probing, ...this.hosts.map(({ address }) => address)]);
    if (service.vouched.length === 0 && service.accepts === undefined) return;
    for (const address of service.addresses) if (!taken.has(address)) void this.#probe(address);
  }

  /** Drops the hosts whose vouch has ended, with their connections, and plans the next review. */
  #review(): void {
    for (const key of this.#hosts.keys()) if (!this.#accepts(key)) this.#hosts.delete(key);
    for (const held of this.#links) {
      if (!this.#accepts(held.key)) {
        held.link.destroy(
          new CellError("UNAVAILABLE", `the author of ${this.title} no longer vouches for ${held.key}`),
        );
      }
      if (held.link.isPeerGone) this.#links.delete(held);
    }
    const leftMs = this.#known!.service.vouched.map(({ until }) => until.getTime() - Date.now()).filter((ms) => ms > 0);
    clearTimeout(this.#timer);
    if (!this.#closing.signal.aborted) this.#timer = setTimeout(() => this.#onTime(), Math.min(FRESH_MS, ...leftMs));
    this.#timer?.unref();
  }

  #onTime(): void {
    this.#takeSpare()?.link.close();
    this.#review();
    if (this.#links.size === 0) {
      // An idle client asks nothing. Its next call starts anew, so that it cannot rely on a vouch that was taken back.
      clearTimeout(this.#timer);
      this.#hosts.clear();
      return;
    }
    this.#searchSoon(false).catch((error: unknown) => {
      // While the agent is down, the vouches last until their dates. A withdrawn service ends at once.
      if (toCellError(error).code !== "NOT_FOUND") return;
      this.#known = { ...this.#known!, service: { ...this.#known!.service, accepts: () => false } };
      this.#review();
    });
  }

  #accepts(key: string): boolean {
    const { accepts, vouched } = this.#known!.service;
    return accepts?.(key) ?? vouched.some((host) => host.key === key && host.until.getTime() > Date.now());
  }

  async #probe(address: string): Promise<void> {
    this.#probing.add(address);
    const beganAtMs = performance.now();
    try {
      const held = await this.#connect(address, (key) => this.#accepts(key));
      const { key } = held;
      // A relay that has answered first gives way to the direct path.
      if (relaysTo(this.#hosts.get(key)?.address ?? "") > relaysTo(address)) {
        this.#hosts.delete(key);
        if (this.#spare?.key === key) this.#takeSpare()!.link.close();
      }
      if (this.#hosts.size === 0 && this.#spare === undefined && !this.#closing.signal.aborted) this.#spare = held;
      else held.link.close();
      this.#hosts.getOrInsert(key, { key, address, rttMs: (performance.now() - beganAtMs) / DIAL_ROUND_TRIPS });
    } catch (error) {
      this.#failures.set(address, toCellError(error));
    } finally {
      this.#probing.delete(address);
      this.#probed.notify();
    }
  }

  async #connect(address: string, accepts: (key: string) => boolean): Promise<HostLink> {
    const held = await this.dial(address, this.#known!.service.name, accepts, this.#closing.signal);
    this.#links.add(held);
    return held;
  }

  #takeSpare(): HostLink | undefined {
    const spare = this.#spare;
    this.#spare = undefined;
    return spare;
  }

  #endpoints(): Endpoint[] {
    const { hosts } = this;
    return hosts.map((host): Endpoint => ({
      id: host.key,
      name: `${host.key.slice(0, "ed25519:".length + 8)} at ${host.address}`,
      species: undefined,
      release: undefined,
      distance: isNear(host, hosts[0]!) ? NEAR : FAR,
      rttMs: host.rttMs,
      place: host.address,
      signedSchema: this.#known!.schema,
      dial: (transport) => this.#dialAgain(host, transport),
    }));
  }

  async #dialAgain({ key, address }: ReachedHost, transport: TransportChoice): Promise<Link> {
    if (transport !== "auto" && transport !== "tls") {
      const message = `connecting to ${this.title}: only the transport tls leads to its hosts, not ${transport}`;
      throw notStartedError("FAILED_PRECONDITION", message);
    }
    this.#dropLost();
    const failure = this.#hosts.has(key) ? undefined : this.#failures.get(address);
    if (failure !== undefined) throw notStartedError("UNAVAILABLE", failure.message);
    const spare = this.#spare?.key === key ? this.#takeSpare()!.link : undefined;
    if (spare?.isPeerGone === false) return spare;
    try {
      return (await this.#connect(address, (shown) => shown === key && this.#accepts(key))).link;
    } catch (error) {
      this.#hosts.delete(key);
      // Whatever this host answers, another one may take the call.
      throw notStartedError("UNAVAILABLE", toCellError(error).message, { cause: error });
    }
  }

  #noHost(): CellError {
    const attempted = `connecting to ${this.title}`;
    const { problem, addresses } = this.#known?.service ?? { addresses: [] };
    if (problem !== undefined) return notStartedError("NOT_FOUND", `${attempted}: ${problem}`);
    // The newest first, since that may be the host which has just been lost.
    const reasons = [...this.#failures.values()].reverse();
    const lines = reasons.slice(0, 4).map(({ message }) => `\n  ${message}`).join("");
    const why = `none of its announced hosts (${addresses.length}) is both vouched for and reachable`;
    return notStartedError("NOT_FOUND", `${attempted}: ${why}:${lines}`);
  }
}

/** The number of relays on the way to an address, which is HOST:PORT or HOST:PORT/GUEST. */
function relaysTo(address: string): number {
  return address.split("/").length - 1;
}

/** A relay's bandwidth is a gift, so a host behind one is far while another host answers directly. */
function isNear(host: ReachedHost, first: ReachedHost): boolean {
  return relaysTo(host.address) === relaysTo(first.address) && host.rttMs <= 2 * first.rttMs + NEAR_SLACK_MS;
}
