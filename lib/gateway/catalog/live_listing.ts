import { Notifier } from "../../base/mod.ts";
import type { Gateway } from "../context/mod.ts";
import { type Listing, listingOf } from "./service_listing.ts";
import { PeerGateways } from "./peer_gateway_addresses.ts";

/** The current service listing. It is computed when it is read, so an unused catalog costs little. */
export class LiveListing {
  /** Notifies when the listing may have changed. */
  readonly changed: Notifier = new Notifier();
  readonly #others: PeerGateways;
  #last: { readonly listing: Listing; readonly version: string } | undefined;

  constructor(private readonly gateway: Gateway) {
    this.#others = new PeerGateways(gateway, () => this.changed.notify());
    void this.#follow();
  }

  get current(): Listing {
    const { view, listeners, name, services } = this.gateway;
    const own = listeners.addressOf("http");
    const version = `${view.changed.count} ${this.changed.count} ${own?.port}`;
    if (this.#last?.version !== version) {
      const gateways = this.#others.addresses();
      if (own !== undefined) gateways.set(view.state.self.id, own);
      this.#last = { listing: listingOf(view.state, { gateways, ownName: name, callable: services.names }), version };
    }
    return this.#last.listing;
  }

  async #follow(): Promise<void> {
    const { view, stopping } = this.gateway;
    while (!stopping.aborted) {
      const seen = view.changed.count;
      this.#others.update(view.state);
      this.changed.notify();
      await view.changed.after(seen, stopping);
    }
  }
}
