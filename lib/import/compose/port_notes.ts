/** Tells the user how to publish the sites and ports. The import itself makes nothing public. */
import { tomlValue } from "../proposal/mod.ts";
import type { Context } from "./context.ts";
import type { Listener, Site } from "./listeners.ts";
import { folderOf, type Service } from "./service.ts";
import { labelsOf, portsOf } from "./short_syntax.ts";
import type { ProxyStep, SiteSign } from "./proxied.ts";
import { carriedList } from "./site_guards.ts";
import { siteSigns } from "./site_signs.ts";

const DNS_PORT = 53;

const CLOSED = "The site is closed until you set its secret SITE_PASSWORD";
/** The consequence of each kind of step, and the line for `[cell.http]` that replaces it. */
const STEP_ADVICE: { readonly [kind in ProxyStep["kind"]]: [text: string, ...lines: string[]] } = {
  password: [`It is a guard that asks for a password. ${CLOSED}`],
  addresses: [
    `It is a guard that checks the visitor's address. ${CLOSED}, or write its ranges instead of password`,
    'allow_from = ["RANGE"]',
  ],
  login: [`It is a guard that asks another service for a login. ${CLOSED}, which takes its place`],
  unknown: [`It may be a guard. ${CLOSED}, or remove password from its cell.toml`],
  path: ["Cell passes each request to the program with its whole path. Have the program expect that"],
  https: ["Cell's gateway speaks plain HTTP to the program. Write a port for that below [cell.http]"],
  other: ["For headers and redirects: cell help guide sites"],
};

/** Notes the site and the published ports of `member`, which is `service` or a sidecar. `listener` is set if the member has the main port. */
export function notePorts(context: Context, service: Service, member: Service, listener: Listener | undefined): void {
  const { notes } = context;
  const { name } = service;
  const { signs, steps } = siteSigns(context, member);
  const site = listener?.site;
  if (site) noteSite(context, service, site, signs);
  const list = carriedList(context, service);
  // Several routers often name one middleware.
  for (const { at, kind, name: step } of new Map(steps.map((one) => [one.kind + one.name, one])).values()) {
    if (kind === "addresses" && list !== undefined) continue;
    const [text, ...lines] = STEP_ADVICE[kind];
    notes[kind === "other" ? "mention" : "demand"](at, `${name}: ${step} is not carried over. ${text}`, ...lines);
  }
  const other = labelsOf(member.entry).entries().find(([key]) =>
    !/^(?:traefik\.(?!tcp|udp)|caddy[._]|caddy$)/i.test(key)
  );
  if (other) notes.mention(other[1].at, `${name}: labels such as ${other[0]} are not carried over: nothing reads them`);
  const ports = portsOf(member.entry.get("ports"));
  for (const { text, isUdp, at, port, published } of ports) {
    // Protocols of peers, such as BitTorrent, offer both, and do with TCP. Clients of DNS do not try TCP.
    const hasTcp = port !== DNS_PORT && ports.some((other) => other.port === port && !other.isUdp);
    const subject = `${name}: the port ${text}`;
    if (site && text === "443") notes.mention(at, `${subject} is left out, because the gateway serves HTTPS`);
    else if (isUdp) {
      notes[hasTcp ? "mention" : "demand"](at, `${subject}/udp is not reachable, because Cell forwards only TCP`);
    } else if (!site || text !== String(listener.port)) {
      const forward = port === listener?.port ? ` You reach it with: cell forward ${name} ${published}.` : "";
      notes.mention(
        at,
        `${subject} is not published.${forward} To open it to the whole internet, add to ${
          folderOf(service)
        }/cell.toml`,
        "[cell.ports]",
        `${published} = ${port}`,
        ...text.includes("-") ? ["# and a line for each further port"] : [],
      );
    }
  }
}

/** Notes that no visitor would reach the application. */
export function demandSite({ notes, root }: Context): void {
  notes.demand(
    root.get("services").at,
    "No service is a site, because the file publishes no web port and has no labels for a proxy. " +
      "If one serves web pages, write this into its cell.toml. A port below [cell.tcp] moves here, without that table",
    "[cell.http]",
    'hosts = ["example.com"]',
  );
}

function noteSite({ notes }: Context, service: Service, { at, ports }: Site, signs: readonly SiteSign[]): void {
  const { name } = service;
  const place = `below [cell.http] in ${folderOf(service)}/cell.toml`;
  if (ports.length > 1) {
    notes.demand(at, `${name}: its site is at one of these ports: ${ports.join(", ")}. Write it as port ${place}`);
  }
  // A variable that is not set leaves a part of a host name.
  const hosts = [...new Set(signs.flatMap(({ hosts = [] }) => hosts))].filter((host) => /^[^.].*[^.]$/.test(host));
  const ofRoutes = signs.flatMap(({ paths }) => paths?.length === 0 ? "/" : paths ?? []);
  const prefixes = new Set(ofRoutes.map((path) => path.replace(/\/$/, "")));
  const [path, ...otherPaths] = prefixes.has("") ? [] : prefixes;
  notes.mention(
    at,
    `${name} is not public. To publish its port${
      ports.length === 1 ? ` ${ports[0]}` : ""
    }, add your host name ${place}`,
    `hosts = ${tomlValue(hosts.length > 0 ? hosts : [`${name}.example.com`])}`,
    ...path === undefined ? [] : [`path = ${tomlValue(path)}`],
  );
  if (otherPaths.length === 0) return;
  notes.demand(
    at,
    `${name}: a service has one path, so ${otherPaths.join(", ")} will not lead to it. Choose a common prefix`,
  );
}
