/** Chooses the port of `[cell.http]` or `[cell.tcp]`. Other services need neither: they reach every port of an image. */
import type { Context } from "./context.ts";
import { healthRequest } from "./health_check.ts";
import { isHttpPort } from "./servers.ts";
import type { Service } from "./service.ts";
import { portNumber, portsOf } from "./short_syntax.ts";
import { siteSigns } from "./site_signs.ts";

const WEB_PORT = 80;

/** The main port of a service. */
export interface Listener {
  readonly table: "cell.http" | "cell.tcp";
  /** Undefined leaves the port to the image. */
  readonly port: number | undefined;
  readonly health: string | undefined;
  /** Set if visitors reached the service in Compose. */
  readonly site: Site | undefined;
}

/** The place that makes a service a site. */
export interface Site {
  readonly at: string;
  /** The ports that may be the site's. With several the user has to choose, and with none the deploy does. */
  readonly ports: readonly number[];
}

/** Chooses the port of one image. Returns undefined if the file names no site and no single port. */
export function chooseListener(context: Context, service: Service): Listener | undefined {
  if (service.isJob) return undefined;
  const request = healthRequest(service.check.join(" "), context.passwords);
  const site = proxiedSite(context, service, request?.port) ?? publishedSite(service, request?.port);
  const listener = (table: Listener["table"], port: number | undefined): Listener => ({
    table,
    port,
    health: table === "cell.http" && request?.port === port ? request?.path : undefined,
    site,
  });
  if (site) return listener("cell.http", site.ports.length === 1 ? site.ports[0] : undefined);
  if (service.server) return listener("cell.tcp", writtenServerPort(service) ?? service.server.port);
  if (request) return listener("cell.http", request.port);
  const declared = declaredPorts(service);
  return declared.length === 1 ? listener("cell.tcp", declared[0]) : undefined;
}

/**
 * Finds the site of a file for a proxy with settings of its own, which publishes no port. That is the only program on which
 * no other depends, if `expose` or its health check shows that it speaks HTTP.
 */
export function unpublishedSite(context: Context, services: readonly Service[]): [Service, Listener] | undefined {
  const programs = services.filter(({ server, isJob }) => !server && !isJob);
  const [front, ...others] = programs.filter(({ key }) => !programs.some(({ needs }) => needs.has(key)));
  if (front === undefined || others.length > 0) return undefined;
  const request = healthRequest(front.check.join(" "), context.passwords);
  const exposed = declaredPorts(front).filter(isHttpPort);
  const ports = request && (exposed.length === 0 || exposed.includes(request.port)) ? [request.port] : exposed;
  if (ports.length === 0) return undefined;
  const port = ports.length === 1 ? ports[0] : undefined;
  const site = { at: front.entry.at, ports };
  return [front, { table: "cell.http", port, health: request?.port === port ? request?.path : undefined, site }];
}

/** The TCP ports of a service's `ports` and `expose`. */
export function declaredPorts({ entry }: Service): number[] {
  const ports = [...portsOf(entry.get("ports")), ...portsOf(entry.get("expose"))];
  return [...new Set(ports.filter(({ isUdp }) => !isUdp).map(({ port }) => port))];
}

function proxiedSite(context: Context, service: Service, checked: number | undefined): Site | undefined {
  const { signs } = siteSigns(context, service);
  if (signs.length === 0) return undefined;
  const { at } = signs[0]!;
  const named = [...new Set(signs.flatMap(({ port }) => port ?? []))];
  const { sitePort } = context;
  if (named.includes(sitePort!)) return { at, ports: [sitePort!] };
  if (named.length > 0) {
    // A label often has the machine's port by mistake, or has outlived a change of the image's port.
    const isConfirmed = [checked, ...declaredPorts(service)].some((port) => named.includes(port!));
    return { at, ports: [...named, ...isConfirmed ? [] : publishedSite(service, checked)?.ports ?? []] };
  }
  // A port that is published beside a proxy usually has another protocol, so only `expose` counts.
  const exposed = portsOf(service.entry.get("expose")).filter(({ port, isUdp }) => !isUdp && isHttpPort(port));
  const port = checked ?? sitePort ?? (exposed.length === 1 ? exposed[0]!.port : undefined);
  return { at, ports: port === undefined ? [] : [port] };
}

function publishedSite({ entry, server }: Service, checked: number | undefined): Site | undefined {
  const published = portsOf(entry.get("ports"));
  // A port that is also published for UDP belongs to a protocol of peers or of a game.
  const ofUdp = published.filter(({ isUdp }) => isUdp).map(({ port }) => port);
  const candidates = published.filter(({ port }) => isHttpPort(port) && (!ofUdp.includes(port) || port === checked));
  if (server || candidates.length === 0) return undefined;
  const ports = [...new Set(candidates.map(({ port }) => port))];
  const decided = [WEB_PORT, checked].find((port) => ports.includes(port!));
  return { at: candidates[0]!.at, ports: decided === undefined ? ports : [decided] };
}

function writtenServerPort({ commands, env }: Service): number | undefined {
  const option = /(?:--port|-p|-c port)[ =](\d+)/.exec(commands.get("command")?.join(" ") ?? "")?.[1];
  return portNumber(option ?? (env.get("PGPORT") ?? env.get("MYSQL_TCP_PORT"))?.text);
}
