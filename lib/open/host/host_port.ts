import {
  ANY_HOSTS,
  CellError,
  ConnectionQuota,
  formatPublicKey,
  isPrivateAddress,
  SECOND,
  toCellError,
} from "../../base/mod.ts";
import type { KeyPair } from "../../net/identity/mod.ts";
import { listenOpen, networkOf, type OpenListener, type Origin } from "../../net/tls/mod.ts";
import { ADDRESS_DOWNLOADS_MAX, DOWNLOADS_MAX } from "../../registry/mod.ts";
import { type RpcServer, StrangerQuota } from "../../rpc/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { RELAY, SEED } from "../../service/open_port/mod.ts";
import { Relay } from "../relay/mod.ts";
import { SeedServer } from "../seed/mod.ts";
import type { PackagedOffer } from "./host_process.ts";
import { OfferServer } from "./offer_server.ts";
import { isOwnAddress } from "./reach.ts";

/** How long a closing port goes on relaying. A guest never leaves by itself. */
const RELAY_DRAIN_MS = 1 * SECOND;

/** An offer with the types of the release that answers it. */
export interface TypedOffer extends PackagedOffer {
  readonly schema: Schema;
}

/** The port at which strangers reach this machine's offers, its seed and its relay. All share the quota of an address. */
export class HostPort {
  readonly seed: SeedServer;
  readonly relay: Relay;
  /** Where this machine's processes reach the port, once it listens. */
  local: Origin = { host: "127.0.0.1", port: 0 };
  /** The first other machines that have got through, without a relay. */
  visitors: { fromInternet?: string; fromLan?: string } = {};
  readonly #served = new Map<string, { readonly offer: TypedOffer; readonly server: OfferServer }>();
  readonly #closing = new Set<Promise<void>>();
  readonly #quota = new StrangerQuota();
  readonly #downloads = new ConnectionQuota({ max: DOWNLOADS_MAX, nodeMax: ADDRESS_DOWNLOADS_MAX });
  /** The networks of relayed callers, by the port of the local connection that carries each. */
  readonly #relayed = new Map<number, string>();
  #listener: OpenListener | undefined;
  #key = "";

  /** `onChange` is called when `visitors` or the relay's `guestsOf` have changed. */
  constructor(log: (line: string) => void, private readonly onChange: () => void) {
    this.seed = new SeedServer(log);
    this.relay = new Relay(() => this.#key, onChange);
  }

  /** Listens at `port`, or at a free one if that is taken, and returns the number. Throws like `listenOpen`. */
  async listen(key: KeyPair, host: string, port: number): Promise<number> {
    this.#key = formatPublicKey(key.publicKey);
    const listenAt = (port: number): Promise<OpenListener> =>
      listenOpen({
        host,
        port,
        key,
        // The callers of a guest cannot see its machine, so the relay has to notice its death.
        watched: RELAY,
        admit: (asked, from) => {
          const { network, isRelayed } = this.#arrive(from);
          const server = this.#serverOf(asked, isRelayed);
          const ticket = this.#quota.enter(network);
          return (link) => server.accept(link, undefined, ticket);
        },
        admitPlain: (from) => ({ path: this.seed.path, slot: this.#downloads.take(this.#arrive(from).network, SEED) }),
      });
    this.#listener = await listenAt(port).catch((error: unknown) => {
      if (toCellError(error).code !== "ALREADY_EXISTS") throw error;
      return listenAt(0);
    });
    this.local = { host: ANY_HOSTS.has(host) ? this.local.host : host, port: this.#listener.port };
    return this.#listener.port;
  }

  /** Until the result is disposed of, this machine's connection from `localPort` counts as a relayed one from `network`. */
  attribute(localPort: number, network: string): Disposable {
    this.#relayed.set(localPort, network);
    return { [Symbol.dispose]: () => void this.#relayed.delete(localPort) };
  }

  /** Replaces the offers. The calls of one that has ended or changed may finish. */
  offer(offers: readonly TypedOffer[]): void {
    for (const [name, { offer, server }] of this.#served) {
      if (offers.some((other) => Bun.deepEquals(other, offer))) continue;
      this.#served.delete(name);
      const closing = server.close().finally(() => this.#closing.delete(closing));
      this.#closing.add(closing);
    }
    for (const offer of offers) {
      this.#served.getOrInsertComputed(offer.name, () => ({
        offer,
        server: new OfferServer(offer.localService, offer.schema),
      }));
    }
  }

  /** Closes the port at once. Resolves when the calls have finished. */
  async close(): Promise<void> {
    this.#listener?.close();
    this.offer([]);
    await Promise.all([...this.#closing, this.seed.close(), this.relay.server.drain(RELAY_DRAIN_MS)]);
  }

  /** Notes a visitor, and returns the name under which its quota counts. */
  #arrive({ host, port }: Origin): { network: string; isRelayed: boolean } {
    const kind = isPrivateAddress(host) ? "fromLan" : "fromInternet";
    if (this.visitors[kind] === undefined && !isOwnAddress(host)) {
      this.visitors[kind] = host;
      this.onChange();
    }
    const relayed = this.#relayed.has(port) && isOwnAddress(host) ? this.#relayed.get(port) : undefined;
    // A relay can name any address, and must not use up the quota of one that calls directly.
    return {
      network: relayed === undefined ? networkOf(host) : `${relayed} (relayed)`,
      isRelayed: relayed !== undefined,
    };
  }

  #serverOf(asked: string, isRelayed: boolean): RpcServer {
    if (asked === SEED) return this.seed.server;
    // The relay would take a relayed caller for this machine, and dial its ports.
    if (asked === RELAY && !isRelayed) return this.relay.server;
    // A caller that takes samples names its package, since another release may answer differently.
    const [name = "", sha256] = asked.split("#");
    const served = this.#served.get(name);
    if (served === undefined) throw new CellError("NOT_FOUND", "it does not offer that service");
    if (sha256 !== undefined && (sha256 !== served.offer.package || served.offer.isSwapping)) {
      throw new CellError("NOT_FOUND", "it runs another release");
    }
    return served.server.server;
  }
}
