import { join } from "node:path";
import { CellError, tolerating } from "../../base/mod.ts";
import type { Context } from "./context.ts";
import { rewriteTexts, type Service } from "./service.ts";
import { portNumber } from "./short_syntax.ts";
import type { Storage } from "./storage.ts";
import type { Placed } from "./variables.ts";

/** Matches a word that may be a host, and its port. It skips the scheme and the user of a URL. */
const ADDRESS = /(?<![\w.$-])(\w[\w.-]*)(?::(\d+))?(?![\w.@=-]|:\/\/|:[^\s/@]*@)/g;
/** Matches a variable or an option whose value is a host. */
const HOST_LABEL = /(?:HOST|HOST_?NAME|SERVER|ADDR|ADDRESS|ENDPOINT|UR[LI]|BROKER|SEED|UPSTREAM|^-h)S?$/i;
/** Matches the text before a host in a URL, a connection string or a script. */
const BEFORE_HOST = /(?:\/\/|@|(?:host|hostname|server|data source)"?(?: ?= ?|: ?)["']?|(?:\s-h|--host|\bnc -z\w*) )$/i;
const BEFORE_LENGTH_MAX = 24;
const SETTINGS_FILE = /\.(?:conf|cfg|ini|ya?ml|toml|json|xml|properties|template|sh|env)$|Caddyfile$/;
/** The number of files in a mounted folder that are searched for hosts. */
const FILES_MAX = 50;

/** A place in which one service names another as a host. */
export interface Mention {
  readonly from: Service;
  readonly to: Service;
  readonly port: number | undefined;
  readonly isHttp: boolean;
  readonly at: string;
  /** The variable that has the host, or the word before it in a command. Empty in a file. */
  readonly label: string;
}

/** Finds the hosts in variables, commands and mounted settings. In the first two, it writes their names in Cell. */
export function findHosts(
  context: Context,
  storage: ReadonlyMap<Service, Storage>,
  hostsOf: (from: Service) => ReadonlyMap<string, Service> = (from) => hostsFor(from, [...storage.keys()]),
): Mention[] {
  const mentions: Mention[] = [];
  for (const [from, { mounts }] of storage) {
    const hosts = hostsOf(from);
    const search = ({ text, at }: Placed, label: string): string =>
      text.replace(ADDRESS, (all, host: string, written: string | undefined, index: number) => {
        const to = hosts.get(host);
        if (to === undefined || /ALLOWED|TRUSTED|NO_PROXY|IMAGE/i.test(label)) return all;
        const before = text.slice(Math.max(0, index - BEFORE_LENGTH_MAX), index);
        const isHost = BEFORE_HOST.test(before) ||
          (written ? !/(?:\/|image: )$/.test(before) : HOST_LABEL.test(label) && /(?:^|, ?)$/.test(before));
        if (!isHost) return all;
        const isHttp = /\b(?:http|ws):\/\/$/.test(before);
        const port = portNumber(written ?? from.env.get(portVariable(label))?.text) ??
          (isHttp && label !== "" && !to.server && text[index + all.length] !== ":" ? 80 : undefined);
        if (to !== from) mentions.push({ from, to, port, isHttp, at, label });
        return to.name + all.slice(host.length);
      });
    rewriteTexts(from, (value, label) => {
      if (value.text.includes("host.docker.internal")) {
        context.notes.demand(
          value.at,
          `${from.name}: host.docker.internal does not resolve. Write the machine's address in its network`,
        );
      }
      return search(value, label);
    });
    for (const line of settingsLines(context, from, [...mounts.values()])) {
      if (/\b127\.0\.0\.11\b/.test(line.text)) {
        context.notes.demand(
          line.at,
          `${from.name}: Docker's name server does not exist. The names of uses are in /etc/hosts`,
        );
      }
      if (search(line, "") !== line.text) {
        context.notes.demand(
          line.at,
          `${from.name}: this line names a service by a name that it no longer has. Write its name in Cell`,
        );
      }
    }
  }
  return mentions;
}

/** The variable with the port for the host in a variable, such as `DB_PORT` for `DB_HOST`. */
function portVariable(name: string): string {
  return name.replace(/HOST(?:_?NAME)?$|SERVER$|ADDR(?:ESS)?$|ENDPOINT$/, "PORT").replace(/host$/, "port");
}

/** The services by all the names under which `from` reaches them in Compose. */
export function hostsFor(from: Service, services: readonly Service[]): Map<string, Service> {
  const links = from.entry.get("links").texts().map((link) => link.split(":"));
  const aliasesOf = ({ key, entry }: Service): string[] => [
    ...entry.get("container_name").texts(),
    // A host name with dots is usually the public one.
    ...entry.get("hostname").texts().filter((name) => !name.includes(".") && name !== "localhost"),
    ...[...entry.get("networks").fields().values()].flatMap((network) => network.get("aliases").texts()),
    ...links.filter(([linked]) => linked === key).flat(),
  ];
  return new Map([
    ...services.flatMap((service) => aliasesOf(service).map((alias) => [alias, service] as const)),
    ...services.map((service) => [service.key, service] as const),
  ]);
}

/** The lines of the settings that a service mounts, or that its Dockerfile copies by name. */
function settingsLines({ project, otherFiles }: Context, { build }: Service, mounted: readonly string[]): Placed[] {
  const copied = build?.dockerfile.copied.filter((path) => path !== ".").map((path) => join(build.context, path)) ?? [];
  const files = [...mounted, ...copied].flatMap((
    path,
  ) => [path, ...project.list(path).slice(0, FILES_MAX).map((name) => join(path, name))]);
  return files.filter((file) => SETTINGS_FILE.test(file) && !/compose\b[^/]*$|lock\b|^\.env$/.test(file)).flatMap(
    (file) => {
      // A file that is too large, or no text, is packed without being searched.
      const content = otherFiles.find(({ path }) => path === file)?.text ??
        tolerating(CellError, () => project.text(file)) ?? "";
      return content.split("\n").map((text, index) => ({ text, at: `${file}:${index + 1}` })).filter(({ text }) =>
        !/^\s*#/.test(text)
      );
    },
  );
}
