import { ANYONE, CellError, formatAddress, MINUTE, MS, Notifier, SECOND, toCellError } from "../../base/mod.ts";
import { keysDirectory, parseHostPort, serviceOfProcess } from "../../host/home/mod.ts";
import { loadIdentity, privateKeyPem } from "../../net/identity/mod.ts";
import { currentCall, outsideCalls } from "../../rpc/mod.ts";
import { formatRecord } from "../../service/federation/mod.ts";
import {
  type CertificateSubject,
  type CredentialsHold,
  holdCredentials,
  localAgent,
  offlineError,
} from "../../service/network/mod.ts";
import { otherRoles } from "../network/mod.ts";
import { addressText, hostOf, packAddress, scopeOf } from "../core/mod.ts";
import type { DhtService } from "../service/mod.ts";
import type { PortMapper } from "../port_mapping/mod.ts";
import { ForeignCallerRelay } from "./foreign_caller_relay.ts";
import { directEndpoints } from "./instance_routes.ts";

/**
 * The delay before the records are checked after a change. The check repeats with doubling delays, because the catalog
 * lags.
 */
const FIRST_CHECK_MS = 100 * MS;
const CHECK_MS_MAX = 15 * SECOND;
/** The lifetime of a service's record, so that it expires if the role forgets it in a restart. */
const RECORD_TTL_SECS = 3_600;
const REWRITE_MS = 20 * MINUTE;

/** The dependencies of `PublicServices`. */
export interface PublicServicesOptions {
  readonly dht: DhtService;
  readonly who: CertificateSubject;
  /** Asks the router to forward a TCP port. Resolves to undefined unless the DHT role runs with `--public`. */
  mapPort(port: number): Promise<PortMapper | undefined>;
  log(line: string): void;
}

interface Exposed {
  readonly service: string;
  readonly clusters: readonly string[];
}

/**
 * Manages the services that other clusters may call. It relays connections to them, and publishes their DHT records if
 * this node has the key of the cluster's authority.
 */
export class PublicServices {
  readonly #exposed = new Set<Exposed>();
  /** The record that was written last, by service. */
  readonly #written = new Map<string, { readonly text: string; readonly atMs: number }>();
  readonly #changes = new Notifier();
  readonly #closed = new AbortController();
  readonly #running = outsideCalls(() => this.#run());
  #hold: CredentialsHold | undefined;
  #relay:
    | { readonly relay: ForeignCallerRelay; readonly mapper: PortMapper | undefined; readonly authority: string }
    | undefined;
  #ownRelays: string[] = [];
  #lastWarning = "";

  constructor(private readonly options: PublicServicesOptions) {}

  /** The "relay:HOST:PORT" endpoints of this role's relay, public addresses first. */
  get relays(): readonly string[] {
    return this.#ownRelays;
  }

  /**
   * Makes a service public until the result is disposed. Throws PERMISSION_DENIED unless that service makes the current
   * call.
   */
  expose(service: string, clusters: readonly string[]): Disposable {
    // A remote caller's certificate proves its service name. A local caller only claims it, so check its process.
    const pid = currentCall()!.caller.pid;
    if (pid !== undefined && serviceOfProcess(pid) !== service) {
      throw new CellError(
        "PERMISSION_DENIED",
        `making ${service} public: only its own instances may, by public = true`,
      );
    }
    const exposed = { service, clusters };
    this.#exposed.add(exposed);
    this.#changes.notify();
    return {
      [Symbol.dispose]: () => {
        this.#exposed.delete(exposed);
        this.#changes.notify();
      },
    };
  }

  /** Stops the relay. The records stay published, since the instances can be reached without this role. */
  async close(): Promise<void> {
    this.#closed.abort();
    await this.#running;
    await this.#closeRelay();
    this.#hold?.release();
  }

  async #run(): Promise<void> {
    const { signal } = this.#closed;
    for (let waitMs = CHECK_MS_MAX, seen = 0;; waitMs = Math.min(2 * waitMs, CHECK_MS_MAX)) {
      await this.#changes.after(seen, signal, waitMs);
      if (signal.aborted) return;
      if (this.#changes.count > seen) waitMs = FIRST_CHECK_MS / 2;
      seen = this.#changes.count;
      try {
        await this.#keepRelay();
        await this.#keepRecords();
        this.#lastWarning = "";
      } catch (error) {
        const line = `warn: offering public services to other clusters: ${toCellError(error).message}`;
        if (line !== this.#lastWarning && !signal.aborted) this.options.log(this.#lastWarning = line);
      }
    }
  }

  /** Runs the relay only while a service is public, and restarts it when the node changes clusters. */
  async #keepRelay(): Promise<void> {
    const { dht: { network }, who, mapPort, log } = this.options;
    const agent = localAgent();
    const [first] = this.#exposed;
    if (first === undefined) return await this.#closeRelay();
    const state = agent.state();
    if (state !== "online") throw offlineError(first.service, state);
    const credentials = await (this.#hold ??= holdCredentials(agent, who)).credentials;
    const { certification: { authority } } = await credentials.ready();
    if (this.#relay?.authority !== authority) {
      await this.#closeRelay();
      const admits = (key: string, name?: string): boolean =>
        this.#exposed.values().some(({ service, clusters }) =>
          (name ?? service) === service && (clusters.includes(key) || clusters.includes(ANYONE))
        );
      const isNamed = (key: string): boolean => this.#exposed.values().some(({ clusters }) => clusters.includes(key));
      const relay = await ForeignCallerRelay.open({ credentials, port: network.port, admits, isNamed, log });
      this.#relay = { relay, authority, mapper: await mapPort(relay.port) };
    }
    const { relay: { port }, mapper } = this.#relay;
    const seen = network.sockets.flatMap(({ node }) => node.address ?? []).filter((address) =>
      scopeOf(address) === "public"
    );
    const own = parseHostPort((await agent.members()).find(({ isSelf }) => isSelf)?.address ?? "");
    const addresses = [
      ...mapper?.mapping === undefined ? [] : [`${mapper.mapping.host}:${mapper.mapping.port}`],
      ...seen.map((address) => addressText(packAddress(hostOf(address), port))),
      ...own === undefined ? [] : [formatAddress(own.host, port)],
    ];
    this.#ownRelays = [...new Set(addresses)].map((address) => `relay:${address}`);
  }

  async #closeRelay(): Promise<void> {
    const open = this.#relay;
    this.#relay = undefined;
    this.#ownRelays = [];
    await Promise.all([open?.relay.close(), open?.mapper?.close()]);
  }

  async #keepRecords(): Promise<void> {
    const { dht, who } = this.options;
    const services = new Set(this.#exposed.values().map(({ service }) => service));
    if (services.size === 0 && this.#written.size === 0) return;
    const authority = loadIdentity(keysDirectory())?.authority;
    if (authority === undefined) return await assertAuthorityHasRole(who);
    const signed = { plain_salt: true, private_key: privateKeyPem(authority.key) };
    const others = await otherRoles(who);
    const relays = [...new Set([...this.#ownRelays, ...others.flatMap(({ stats }) => stats.relays).sort()])];
    await dht.ready();
    const self = (await localAgent().members()).find(({ isSelf }) => isSelf);
    for (const key of services) {
      const instances = (await localAgent().discover(key)).filter(({ health }) => health !== "down")
        .map((known) => ({ ...known, endpoints: directEndpoints(known, self) }));
      const value = formatRecord({ instances, relays });
      const before = this.#written.get(key);
      if (before?.text === value && performance.now() - before.atMs < REWRITE_MS) continue;
      await dht.writer.store({ key, value, ttl_secs: RECORD_TTL_SECS, ...signed });
      this.#written.set(key, { text: value, atMs: performance.now() });
    }
    for (const key of new Set(this.#written.keys()).difference(services)) {
      await dht.writer.remove({ key, ...signed });
      this.#written.delete(key);
    }
  }
}

/** Throws FAILED_PRECONDITION unless the DHT role runs on the founding node, which signs the records. */
export async function assertAuthorityHasRole({ service }: Pick<CertificateSubject, "service">): Promise<void> {
  const [members, roles] = await Promise.all([localAgent().members(), localAgent().discover(service)]);
  const authority = members.filter(({ isAuthority, isPromoted }) => isAuthority && !isPromoted);
  if (authority.some(({ id }) => roles.some(({ nodeId }) => nodeId === id))) return;
  const advice = `cell deploy dht --on ${authority[0]?.name ?? "NODE"}`;
  throw new CellError("FAILED_PRECONDITION", `only the node with the cluster's key can sign their records: ${advice}`);
}
