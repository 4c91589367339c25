/** Leaves out a proxy that takes its routes from Docker's labels, because Cell's gateway does that work. */
import { pathIn } from "./compose_files.ts";
import type { Context } from "./context.ts";
import type { Service } from "./service.ts";
import { volumesOf } from "./short_syntax.ts";
import type { Placed } from "./variables.ts";

const PROXY_IMAGE = /(?:^|\/)(?:traefik|caddy-docker-proxy)(?:[:@]|$)/;
const READS_LABELS =
  /docker\.sock|caddy-docker-proxy|providers[._](?:docker|swarm)|^--docker\b|^\s*(?:docker|swarm):/im;
/** Matches the settings that give the proxy routes besides those of labels. */
const OTHER_ROUTES = /providers[._]file|^--file\b|^\s*file:|^\s*\[file\]|caddyfile/im;
/** Matches the settings with which Traefik guards all routes of an entry point. */
const ENTRY_GUARD = /^[^#\n]*(?:middlewares|whitelist|\bauth\b|clientca)/im;
/** Matches the paths of Traefik's own settings, and of their folder. */
const SETTINGS_PATH = /\/traefik\.(?:ya?ml|toml)$|^\/etc\/traefik$/;
const CLOSED = "Each site is closed until you set its secret SITE_PASSWORD, or remove password from its cell.toml";

/** Returns the services without such proxies, and notes the guards in a proxy's own settings. */
export function withoutLabelProxies(context: Context, services: readonly Service[]): Service[] {
  const proxies = services.filter((one) => PROXY_IMAGE.test(one.image ?? "") && onlyReadsLabels(context, one));
  if (proxies.length === services.length) return [...services];
  for (const proxy of proxies) {
    const { key, entry } = proxy;
    context.notes.mention(entry.at, `${key} is left out, because Cell's gateway serves the sites of its labels`);
    for (const { text, at } of settingsOf(context, proxy)) {
      if (text !== undefined && !ENTRY_GUARD.test(text)) continue;
      context.proxyGuards.push(at ?? entry.at);
      context.notes.demand(at, `these settings of ${key} may guard all sites, and do not apply in Cell. ${CLOSED}`);
    }
    const closed = entry.get("ports").items().filter((port) =>
      /^(?!0\.0\.0\.0)\d+\.\d+\./.test(port.shortOr("host_ip").text() ?? "")
    );
    // Many files keep only the dashboard's port on loopback.
    if (closed.length > 0 && closed.length === entry.get("ports").items().length) {
      context.proxyGuards.push(closed[0]!.at);
      context.notes.demand(closed[0]!.at, `${key} listens only at one address, so its sites may be private. ${CLOSED}`);
    }
    for (const { needs } of services) needs.delete(key);
  }
  return services.filter((one) => !proxies.includes(one));
}

function onlyReadsLabels(context: Context, proxy: Service): boolean {
  const paths = volumesOf(proxy.entry).flatMap(({ source, target }) => [source, target]);
  const all = [proxy.image, ...paths, ...settingsOf(context, proxy).map(({ text }) => text)].join("\n");
  return READS_LABELS.test(all) && !OTHER_ROUTES.test(all);
}

/** The proxy's options, the names of its variables, and its files. A file has no text if the project lacks it. */
function settingsOf({ project }: Context, { entry, commands, env }: Service): Partial<Placed>[] {
  const files = volumesOf(entry).filter(({ target }) => SETTINGS_PATH.test(target)).map(({ source, entry }) => {
    const path = pathIn(project, entry, source);
    const file = [path, ...["yml", "yaml", "toml"].map((ending) => `${path}/traefik.${ending}`)]
      .find((one) => !one.startsWith("..") && project.hasFile(one));
    return file === undefined ? { at: entry.at } : { at: file, text: project.text(file)! };
  });
  return [
    ...[...commands].map(([key, words]) => ({ at: entry.get(key).at, text: words.join("\n") })),
    ...[...env].map(([name, { at }]) => ({ at, text: name })),
    ...entry.get("configs").items().map(({ at }) => ({ at })),
    ...files,
  ];
}
