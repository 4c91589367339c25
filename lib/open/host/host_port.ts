import { CellError, toCellError } from "../../base/mod.ts";
import type { KeyPair } from "../../net/identity/mod.ts";
import { listenOpen, type OpenListener } from "../../net/tls/mod.ts";
import { StrangerQuota } from "../../rpc/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import type { PackagedOffer } from "./host_process.ts";
import { OfferServer } from "./offer_server.ts";

/** The TCP port that a host takes if it is free, so that a firewall can name it. */
export const HOST_PORT = 9046;

/** An offer with the types of the release that answers it. */
export interface TypedOffer extends PackagedOffer {
  readonly schema: Schema;
}

/** The port at which strangers call this machine's offers. All offers share the quota of an address. */
export class HostPort {
  readonly #served = new Map<string, { readonly offer: TypedOffer; readonly server: OfferServer }>();
  readonly #closing = new Set<Promise<void>>();
  readonly #quota = new StrangerQuota();
  #listener: OpenListener | undefined;

  /** Listens at `port`, or at a free one if that is taken, and returns the number. Throws like `listenOpen`. */
  async listen(key: KeyPair, host: string, port: number): Promise<number> {
    const listenAt = (port: number): Promise<OpenListener> =>
      listenOpen({
        host,
        port,
        key,
        admit: (asked, network) => {
          // A caller that takes samples names its package, since another release may answer differently.
          const [name = "", sha256] = asked.split("#");
          const served = this.#served.get(name);
          if (served === undefined) throw new CellError("NOT_FOUND", "it does not offer that service");
          if (sha256 !== undefined && (sha256 !== served.offer.package || served.offer.isSwapping)) {
            throw new CellError("NOT_FOUND", "it runs another release");
          }
          const ticket = this.#quota.enter(network);
          return (link) => served.server.server.accept(link, undefined, ticket);
        },
      });
    this.#listener = await listenAt(port).catch((error: unknown) => {
      if (toCellError(error).code !== "ALREADY_EXISTS") throw error;
      return listenAt(0);
    });
    return this.#listener.port;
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
    await Promise.all(this.#closing);
  }
}
