import type { Gateway } from "../context/mod.ts";
import type { SiteServing } from "../http/mod.ts";
import { PublicPort } from "../port/mod.ts";
import { CertificateFeed } from "./certificate_feed.ts";
import { PublicRequests } from "./public_requests.ts";

/** Opens the two public listeners. */
export async function servePublic(gateway: Gateway, serving: SiteServing): Promise<void> {
  const feed = new CertificateFeed(gateway);
  await feed.load();
  const requests = new PublicRequests(gateway, serving, feed);
  await gateway.listeners.open("public_https", async (address) => {
    const first = feed.certificates;
    const port = await PublicPort.open(address, requests.https, first);
    feed.onChange = (certificates) => port.setCertificates(certificates);
    if (feed.certificates !== first) await port.setCertificates(feed.certificates);
    return port;
  });
  await gateway.listeners.open("public_http", (address) => PublicPort.open(address, requests.http));
  await feed.reportListeners();
}
