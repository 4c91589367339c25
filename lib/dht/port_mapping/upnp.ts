import { request as httpRequest } from "node:http";
import { isIP } from "node:net";
import { KIB, SECOND } from "../../base/mod.ts";
import { askGateway, ownHostTowards } from "./ask_gateway.ts";
import type { Gateway, LeaseProtocol } from "./port_lease_types.ts";

const DEVICE = "urn:schemas-upnp-org:device:InternetGatewayDevice:1";
const CONNECTION = /^urn:schemas-upnp-org:service:WAN(?:IP|PPP)Connection:\d$/;
const ANSWER_BYTES_MAX = 128 * KIB;
const ANSWER_MS_MAX = 3 * SECOND;
/** Error codes of AddPortMapping. */
const PORT_TAKEN = "718";
const ONLY_PERMANENT = "725";
/** The maximum number of external ports tried. */
const ATTEMPTS_MAX = 4;

/** A service of a router that forwards ports. */
interface Connection {
  readonly type: string;
  readonly control: URL;
}

/**
 * Requests a port mapping with UPnP's Internet Gateway Device, version 1 or 2. Only URLs on the gateway's own host are
 * used.
 */
export const leaseByUpnp: LeaseProtocol = async (gateway, { transport, port, outsidePort, lifetimeSecs }) => {
  for (const connection of await connectionsOf(gateway)) {
    const host = textOf(await invoke(connection, "GetExternalIPAddress", {}), "NewExternalIPAddress") ?? "";
    // Skip connections that are down, which routers also list.
    if (isIP(host) !== 4 || host === "0.0.0.0") continue;
    const mapping = { NewRemoteHost: "", NewExternalPort: outsidePort, NewProtocol: transport.toUpperCase() };
    if (lifetimeSecs === 0) {
      await invoke(connection, "DeletePortMapping", mapping);
      return { host, port: outsidePort, lifetimeSecs };
    }
    const fields = {
      ...mapping,
      NewInternalPort: port,
      NewInternalClient: await ownHostTowards(gateway),
      NewEnabled: 1,
      NewPortMappingDescription: "cell dht",
      NewLeaseDuration: lifetimeSecs,
    };
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const answer = await invoke(connection, "AddPortMapping", fields);
      if (answer.includes("AddPortMappingResponse")) return { host, port: fields.NewExternalPort, lifetimeSecs };
      const code = textOf(answer, "errorCode");
      if (code === ONLY_PERMANENT) fields.NewLeaseDuration = 0;
      else if (code === PORT_TAKEN) fields.NewExternalPort += fields.NewExternalPort < 0xffff ? 1 : -ATTEMPTS_MAX;
      else break;
    }
  }
  return undefined;
};

async function connectionsOf({ host, search }: Gateway): Promise<Connection[]> {
  const own = (text: string | undefined, base?: URL): URL | undefined => {
    const url = text === undefined ? null : URL.parse(text, base?.href);
    return url?.protocol === "http:" && url.hostname === host ? url : undefined;
  };
  const lines = [
    "M-SEARCH * HTTP/1.1",
    `HOST: ${search.host}:${search.port}`,
    'MAN: "ssdp:discover"',
    "MX: 1",
    `ST: ${DEVICE}`,
  ];
  const location = await askGateway({
    to: search,
    from: host,
    datagram: Buffer.from(`${lines.join("\r\n")}\r\n\r\n`),
    read: (bytes) => own(/^location:\s*(\S+)/im.exec(bytes.toString("latin1"))?.[1]),
  });
  if (location === undefined) return [];
  const description = await exchange(location, {});
  const base = own(textOf(description, "URLBase")) ?? location;
  return description.split("<service>").slice(1).flatMap((service) => {
    const type = textOf(service, "serviceType") ?? "";
    const control = own(textOf(service, "controlURL"), base);
    return CONNECTION.test(type) && control !== undefined ? [{ type, control }] : [];
  });
}

/** Invokes a SOAP action and returns the response body, even for a fault. */
function invoke(
  { type, control }: Connection,
  action: string,
  fields: Record<string, string | number>,
): Promise<string> {
  const args = Object.entries(fields).map(([name, value]) => `<${name}>${value}</${name}>`).join("");
  const body = '<?xml version="1.0"?><s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/" ' +
    's:encodingStyle="http://schemas.xmlsoap.org/soap/encoding/">' +
    `<s:Body><u:${action} xmlns:u="${type}">${args}</u:${action}></s:Body></s:Envelope>`;
  const headers = {
    "Content-Type": 'text/xml; charset="utf-8"',
    "Content-Length": `${body.length}`,
    SOAPAction: `"${type}#${action}"`,
  };
  return exchange(control, headers, body);
}

/**
 * Sends an HTTP request and returns the response body; empty on a timeout or if it is too long. Unlike `fetch`, it uses
 * no proxy and follows no redirect.
 */
function exchange(url: URL, headers: Record<string, string>, body?: string): Promise<string> {
  return new Promise((resolve) => {
    const options = {
      method: body === undefined ? "GET" : "POST",
      headers,
      agent: false,
      signal: AbortSignal.timeout(ANSWER_MS_MAX),
    };
    const request = httpRequest(url, options, (response) => {
      let text = "";
      response.setEncoding("latin1").on("data", (piece) => {
        if ((text += piece).length > ANSWER_BYTES_MAX) request.destroy();
      });
      response.on("end", () => resolve(text)).on("error", () => resolve("")).on("close", () => resolve(""));
    });
    request.on("error", () => resolve("")).end(body);
  });
}

/** The text of the first element with this name. The few elements that are read have no children. */
function textOf(xml: string, name: string): string | undefined {
  return new RegExp(`<(?:\\w{1,16}:)?${name}(?:\\s[^<>]*)?>([^<]*)<`).exec(xml)?.[1]?.trim().replaceAll("&amp;", "&");
}
