import { tomlValue } from "../proposal/mod.ts";
import type { Context } from "./context.ts";
import { SITE_VARIABLE } from "./coolify.ts";
import type { Mention } from "./host_names.ts";
import { hasSecretShape } from "./password_signs.ts";
import { hasMark, Passwords } from "./passwords.ts";
import { isHttpPort } from "./servers.ts";
import { folderOf, type Service } from "./service.ts";
import { portNumber, portsOf } from "./short_syntax.ts";

/** Matches the queue workers that serve no HTTP. A request in their health check was copied from the site. */
const QUEUE_WORKER = /^(?:bundle exec sidekiq|celery [^&;]*worker|php artisan queue:work)\b/;

/** The main port of a service. */
export interface Listener {
  readonly table: "cell.http" | "cell.tcp";
  /** Undefined leaves the port to the image. */
  readonly port: number | undefined;
  /** The further ports that other services name. */
  readonly expose: readonly number[];
  readonly health: string | undefined;
  /** Whether visitors reached the port in Compose. */
  readonly isSite: boolean;
}

/** A hint that a proxy sent visitors to a service. */
interface Site {
  readonly port: number | undefined;
  readonly at: string;
}

/**
 * Chooses the port of a service among those of its images, and notes all others. The main ports of the other images
 * are exposed, which also keeps a tunnel of `uses` from taking them.
 */
export function chooseJoinedListener(
  context: Context,
  service: Service,
  mentions: readonly Mention[],
  isNeeded: boolean,
): Listener | undefined {
  const members = [service, ...service.guests].map((one) => ({
    one,
    listener: chooseListener(context, one, mentions.filter(({ to }) => to === one), isNeeded),
  }));
  const listeners = members.flatMap(({ listener }) => listener ?? []);
  const main = listeners.find(({ isSite }) => isSite) ?? listeners[0];
  const ports = new Set(listeners.flatMap(({ port, expose }) => [port ?? [], expose].flat()));
  const joined = main && { ...main, expose: [...ports].filter((port) => port !== main.port) };
  for (const { one, listener } of members) {
    const named = { ...one, name: service.name };
    const isMain = listener === main;
    notePorts(context, named, joined && { ...joined, isSite: isMain && joined.isSite }, sitesOf(context, one));
    noteHealth(context, named, joined && { ...joined, health: isMain ? joined.health : undefined });
  }
  return joined;
}

/** Chooses the port of one image. Returns undefined if nothing suggests that it listens. */
export function chooseListener(
  context: Context,
  service: Service,
  mentions: readonly Mention[],
  isNeeded: boolean,
): Listener | undefined {
  const { entry, server, build, env, commands } = service;
  const isUnchecked = entry.get("healthcheck").get("disable").isTrue() ||
    QUEUE_WORKER.test(commands.get("command")?.join(" ") ?? "");
  const check = healthRequest(
    isUnchecked ? "" : entry.get("healthcheck").get("test").texts().join(" "),
    context.passwords,
  );
  const tcpPorts = (key: string): number[] =>
    portsOf(entry.get(key)).filter(({ isUdp }) => !isUdp).map(({ port }) => port);
  const best = (ports: readonly number[]): number | undefined =>
    ports.find((port) => port === 80) ?? ports.find(isHttpPort) ?? ports[0];
  const published = tcpPorts("ports");
  const sites = sitesOf(context, service);
  const named = mentions.flatMap(({ port }) => port ?? []);
  const isUsed = isNeeded || mentions.length > 0;
  const ofSite = sites[0] && (sites.find(({ port }) => port)?.port ?? check?.port ?? context.sitePort);
  const ofServer = server &&
    (portNumber(
      /(?:--port|-p)[ =](\d+)/.exec(commands.get("command")?.join(" ") ?? "")?.[1] ?? env.get("PGPORT")?.text,
    ) ?? server.port);
  const port = server
    ? named[0] ?? (isUsed ? undefined : ofSite) ?? ofServer
    : ofSite ?? named.find((one) => published.includes(one)) ?? (sites[0] ? undefined : best(published)) ?? named[0] ??
      best(tcpPorts("expose")) ?? check?.port ??
      // A worker often shares the Dockerfile of a site, and differs only in its command.
      (isUsed && !commands.has("command") ? best(build?.dockerfile.ports ?? []) : undefined);
  const isSite = (sites.length > 0 && (ofSite ?? port) === port) ||
    (!server && published.includes(port!) && isHttpPort(port));
  const isChecked = check !== undefined && check.port === port;
  const isHttp = isSite || (!server && (isChecked || (isHttpPort(port) && mentions.some((one) => one.isHttp))));
  return !service.isJob && (port !== undefined || isSite || mentions.length > 0)
    ? {
      table: isHttp ? "cell.http" : "cell.tcp",
      port,
      expose: [...new Set(named)].filter((one) => one !== port),
      health: isHttp && isChecked ? check.path : undefined,
      isSite,
    }
    : undefined;
}

/** The request of a health check's command. It has no `path` if Cell's plain GET might get another answer, or if that has a password. */
export function healthRequest(
  command: string,
  passwords: Passwords = new Passwords(),
): { port: number; path: string | undefined } | undefined {
  const [found, written, path = "/"] =
    /(?:http:\/\/|\b(?:curl|wget)\b[^:]{0,80}? )(?:localhost|127\.0\.0\.1|0\.0\.0\.0)(?::([^\s/"'`]*))?(\/[^\s"'`|;)\\]*)?/
      .exec(command) ?? [];
  const port = portNumber(written ?? "80");
  if (found === undefined || port === undefined) return undefined;
  const isPlain = !/\s(?:-[HuXd]|--header|--user|--post)|\0/.test(command) &&
    !/\$|:\/\//.test(path) && !hasSecretShape("URL", path) &&
    !hasMark(passwords.hideWithin("PASSWORD", passwords.hideKnown(path), "healthcheck"));
  return { port, path: isPlain ? path : undefined };
}

/** Finds the hints of Coolify, nginx-proxy and Traefik. */
function sitesOf({ root }: Context, { entry, env, image, commands }: Service): Site[] {
  // A worker often repeats all variables of the site, which runs the same image without a command.
  const isRepeated = (name: string): boolean =>
    image !== undefined && commands.has("command") &&
    root.get("services").fields().values().some((other) =>
      !other.fields().has("command") && other.get("environment").fields().has(name) &&
      other.get("image").text() === image
    );
  const ofCoolify = [...entry.get("environment").fields()].filter(([name, value]) =>
    SITE_VARIABLE.test(name) && !isRepeated(name) && (/_\d+$/.test(name) || /^(?:\/|$)/.test(value.text() ?? ""))
  )
    .map(([name, { at }]) => ({ port: portNumber(SITE_VARIABLE.exec(name)![3]), at }));
  const ofTraefik = [...entry.get("labels").fields()].filter(([name]) =>
    /^traefik\.http\..*\.(?:rule|port)$/.test(name)
  )
    .map(([, value]) => ({ port: portNumber(value.text()), at: value.at }));
  const host = env.get("VIRTUAL_HOST");
  return [
    ...ofCoolify,
    ...ofTraefik,
    ...host ? [{ port: portNumber(env.get("VIRTUAL_PORT")?.text), at: host.at }] : [],
  ];
}

function notePorts({ notes }: Context, service: Service, listener: Listener | undefined, sites: readonly Site[]): void {
  const { name, entry } = service;
  const published = portsOf(entry.get("ports"));
  if (listener?.isSite) {
    const rules = [...entry.get("labels").fields().values()].map((label) => label.text()).join(" ");
    const host = /Host\(`([\w.-]+)`/.exec(rules)?.[1] ?? service.env.get("VIRTUAL_HOST")?.text.split(",")[0] ??
      `${name}.example.com`;
    const { at } = sites[0] ?? published.find(({ port }) => port === listener.port)!;
    notes.mention(
      at,
      `${name} is not public. To publish its port${
        listener.port ? ` ${listener.port}` : ""
      }, add your host name below [cell.http] in ${folderOf(service)}/cell.toml`,
      `hosts = ${tomlValue([host])}`,
    );
  }
  for (const port of published) {
    const { text, isUdp, at } = port;
    const subject = `${name}: the port ${text}`;
    if (listener?.isSite && text === "443") {
      notes.mention(at, `${subject} is left out, because the gateway serves HTTPS`);
    } else if (isUdp) notes.demand(at, `${subject}/udp is not reachable, because Cell forwards only TCP`);
    else if (!listener?.isSite || text !== String(listener.port)) {
      const forward = port.port === listener?.port ? ` You reach it with: cell forward ${name} ${port.published}.` : "";
      notes.mention(
        at,
        `${subject} is not published.${forward} To open it to the whole internet, add to ${
          folderOf(service)
        }/cell.toml`,
        "[cell.ports]",
        `${port.published} = ${port.port}`,
        ...text.includes("-") ? ["# and a line for each further port"] : [],
      );
    }
  }
  for (
    const { port, at } of [
      ...portsOf(entry.get("expose")).filter(({ port }) => !listener?.expose.includes(port)),
      ...sites,
    ]
  ) {
    if (port && port !== listener?.port) {
      notes.mention(
        at,
        `${name}: the port ${port} is not reachable, because hosts lead to one port. For other services, add it to expose`,
      );
    }
  }
}

function noteHealth({ notes, passwords }: Context, { name, entry }: Service, listener: Listener | undefined): void {
  const check = entry.get("healthcheck");
  if (check.value === undefined) return;
  if (passwords.showsPrivate(listener?.health ?? "")) notes.plainValues(check.at, name, ["health"]);
  const timing = [...check.fields().keys()].filter((key) => key !== "test" && key !== "start_period");
  if (listener?.health === undefined) {
    const instead = listener === undefined
      ? "the program runs"
      : listener.table === "cell.tcp"
      ? "the port accepts connections"
      : "/ answers with a status below 500";
    notes.mention(check.at, `${name}: healthcheck is not carried over: Cell checks that ${instead}`);
  } else if (timing.length > 0) {
    notes.mention(
      check.get(timing[0]!).at,
      `${name}: Cell checks its health every 5 s, whatever the ${timing.join(", ")}`,
    );
  }
}
