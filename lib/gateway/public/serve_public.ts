import type { Gateway } from "../context/mod.ts";
import type { SiteServing } from "../http/mod.ts";
import { PublicPort } from "../port/mod.ts";
import { CertificateFeed } from "./certificate_feed.ts";
import { challengeTexts } from "./challenge_texts.ts";
import { NameServer } from "./name_server.ts";
import { PublicRequests } from "./public_requests.ts";
import { TcpPorts } from "./tcp_ports.ts";

/** Opens the two public listeners, the ports of `[cell.ports]`, and port 53 if a name is delegated. */
export async function servePublic(gateway: Gateway, serving: SiteServing): Promise<Pick<TcpPorts, "busyClients">> {
  const tcp = gateway.listeners.tcp = new TcpPorts(gateway);
  const feed = new CertificateFeed(gateway, tcp);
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
  await tcp.start();
  const textsOf = challengeTexts(gateway.view.feed, gateway.stopping);
  const nameServer = gateway.listeners.nameServer = new NameServer(gateway, textsOf);
  nameServer.start();
  await feed.reportListeners();
  return tcp;
}
