import { SECOND } from "../../base/mod.ts";
import type { Gateway } from "../context/mod.ts";
import { assertObserves } from "../access/mod.ts";
import { listenConsul } from "./consul_api.ts";
import { DnsZone } from "./dns_zone.ts";
import { LiveListing } from "./live_listing.ts";
import { prometheusTargets, TARGETS_PATH } from "./prometheus_targets.ts";
import { listenDns } from "../../net/dns/mod.ts";

/** Opens the listeners `consul` and `dns`, and adds the route of Prometheus's discovery. */
export async function serveCatalog(gateway: Gateway): Promise<void> {
  const listing = new LiveListing(gateway);
  gateway.routes.get(TARGETS_PATH, (c) => {
    assertObserves(c.env.grant);
    return c.json(prometheusTargets(listing.current));
  });
  await gateway.listeners.open("consul", (address) => listenConsul(address, gateway, listing));
  let zone: DnsZone | undefined;
  await gateway.listeners.open("dns", (address) =>
    listenDns(address, (question) => {
      const { current } = listing;
      if (zone?.listing !== current) zone = new DnsZone(current, Math.floor(Date.now() / SECOND), Math.random);
      return zone.answer(question);
    }));
}
