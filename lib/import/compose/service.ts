import { posix } from "node:path";
import { CLUSTER_SERVICES } from "../../base/mod.ts";
import { SERVICE_NAME } from "../../package/mod.ts";
import { SERVICES_FOLDER, validName } from "../proposal/mod.ts";
import { pathIn } from "./compose_files.ts";
import { SITE_VARIABLE } from "./coolify.ts";
import { type Build, readBuild } from "./docker_build.ts";
import type { Entry } from "./entry.ts";
import { readCheck } from "./health_check.ts";
import { hostsFor, networksOf } from "./host_names.ts";
import { problemOf } from "./value_problem.ts";
import type { Context } from "./context.ts";
import { type Server, serverOf } from "./servers.ts";
import { volumesOf, wordsOf } from "./short_syntax.ts";
import type { Placed } from "./variables.ts";

const SERVICES_MAX = 100;
/** Matches a command that uses the image of a server for its tools. */
const CLIENT_COMMAND = /\b(?:psql|pg_dump\w*|mysqldump|mongosh|mongodump|redis-cli|sleep|curl|mc)\b/;

/** The keys that become `aliases` and `networks`. */
export const NAME_KEYS: readonly string[] = ["container_name", "hostname", "links", "networks"];

/** The keys that keep their meaning when another service runs a container's command. */
export const HOSTED_KEYS: readonly string[] =
  "image build entrypoint command environment env_file depends_on volumes configs secrets working_dir restart extends"
    .split(" ").concat(NAME_KEYS);

/** Matches the keys in `commands` that start an image: the program's, or that of a sidecar. */
export const IMAGE_COMMAND: RegExp = /^(?:sidecars\.[^.]+\.)?(?:command|entrypoint)$/;

/** A service on its way from Compose to Cell. The steps of the import rewrite its texts. */
export interface Service {
  /** The name in the Compose file. */
  readonly key: string;
  /** The name in Cell. */
  readonly name: string;
  readonly entry: Entry;
  readonly image: string | undefined;
  readonly build: Build | undefined;
  readonly server: Server | undefined;
  /** Whether it only runs its `before_release`. */
  readonly isJob?: true;
  readonly env: Map<string, Placed>;
  readonly commands: Map<"entrypoint" | "command" | "before_release" | `sidecars.${string}`, string[]>;
  /** The words of its health check; none if it has no check. */
  check: string[];
  /** Its names in Compose, and those of its sidecars. */
  readonly aliases: Set<string>;
  readonly networks: Set<string>;
  /** The services of other images that run as its sidecars. Their commands are among its own. */
  readonly guests: Service[];
  /** The marks of the passwords that the program reads from files, by their paths. */
  readonly secretFiles: Map<string, string>;
  /** The entries of `depends_on` and `links`, by the Compose name of the other service. */
  readonly needs: Map<string, Entry>;
}

/** Reads the services that `docker compose up` would start. Throws INVALID_ARGUMENT. */
export function readServices(context: Context): Service[] {
  const all = context.root.get("services");
  const active = [...all.fields()].filter(([key, entry]) => isActive(context, key, entry));
  if (active.length === 0 || active.length > SERVICES_MAX) {
    throw all.refused(
      `expected 1 to ${SERVICES_MAX} services below "services:" that start without a profile, found ${active.length}`,
    );
  }
  const names = new Set(active.map(([key]) => key));
  const services = active.map(([key, entry]) => {
    const name = freeName(key, names);
    names.add(name);
    if (name !== key) {
      context.notes.mention(entry.at, `${key} is now ${name}, because Cell does not allow its name. It stays an alias`);
    }
    return readService(context, key, name, entry);
  });
  for (const { name, needs } of services) {
    for (const [needed, { at }] of needs) {
      if (services.some(({ key }) => key === needed)) continue;
      context.notes.mention(at, `${name}: depends_on ${needed} is not carried over, because no such service starts`);
    }
  }
  for (const service of services) {
    const isAwaited = services.some(({ needs }) =>
      needs.get(service.key)?.get("condition").text() === "service_healthy"
    );
    service.check = readCheck(context, service, isAwaited);
    // Each service is asked alone, because two may have one alias.
    for (const from of services) for (const alias of hostsFor(from, [service]).keys()) service.aliases.add(alias);
  }
  // A service may name the image that another one builds.
  return services.map((one) => ({
    ...one,
    build: one.build ?? services.find(({ image, build }) => build && image === one.image)?.build,
  }));
}

/** The folder of a service's `cell.toml`. */
export function folderOf({ name }: Service): string {
  return `${SERVICES_FOLDER}/${name}`;
}

/** Changes each variable and each word of a command or the check. `label` is the variable's name, or the word before. */
export function rewriteTexts(
  service: Service,
  change: (value: Placed, label: string) => string,
): void {
  const { env, commands, entry } = service;
  for (const [name, value] of env) env.set(name, { ...value, text: change(value, name) });
  const changed = (key: string, words: readonly string[]): string[] =>
    words.map((text, index) => change({ text, at: entry.get(key).at }, words[index - 1] ?? ""));
  for (const [key, words] of commands) commands.set(key, changed(key, words));
  service.check = changed("healthcheck", service.check);
}

/** The values of a service's variables and secret files, and the words of its commands. */
export function textsOf({ env, commands, secretFiles, check }: Service): string[] {
  return [
    ...[...env.values()].map(({ text }) => text),
    ...secretFiles.values(),
    ...[...commands.values(), check].flat(),
  ];
}

/** Whether a service starts only after `job` has ended. */
export function waitsFor({ needs }: Service, job: Service): boolean {
  return needs.get(job.key)?.get("condition").text() === "service_completed_successfully";
}

/** The words that start a service's container, for a place in which Cell adds no entrypoint. */
export function wholeCommand({ commands }: Service): string[] {
  return [...commands.get("entrypoint") ?? ["{entrypoint}"], ...commands.get("command") ?? []];
}

/** Whether `host` has the image, the files and the networks of `guest`, and so can run its command. */
export function canHost(host: Service, guest: Service): boolean {
  const imageOf = ({ build, image, entry }: Service): string =>
    `${build?.options ?? image} ${entry.get("working_dir").text()}`;
  const filesOf = ({ entry }: Service): Set<string> =>
    new Set([
      ...volumesOf(entry).map(({ source, target }) => `${source}:${target}`),
      ...volumesOf(entry).flatMap(({ target, entry }) => {
        const { value: content } = entry.get("content");
        return typeof content === "string" ? `${target}=${content}` : [];
      }),
      ...Object.entries({ configs: "/", secrets: "/run/secrets" }).flatMap(([key, folder]) =>
        entry.get(key).items().map((item) => {
          const source = item.shortOr("source").text() ?? "";
          return `${source}:${posix.resolve(folder, item.get("target").text() ?? source)}`;
        })
      ),
    ]);
  return imageOf(host) === imageOf(guest) && filesOf(guest).isSubsetOf(filesOf(host)) &&
    guest.networks.isSubsetOf(host.networks) && host.server === undefined;
}

/** Returns NAME=VALUE for each variable of `guest` that `host` lacks, or has with another value. */
export function ownVariables(host: Service, guest: Service): string[] {
  return [...guest.env].filter(([name, { text }]) => host.env.get(name)?.text !== text).map(([name, { text }]) =>
    `${name}=${text}`
  );
}

/** The entry with the number of a service's containers. */
export function replicasOf(entry: Entry): Entry {
  return entry.fields().get("scale") ?? entry.get("deploy").get("replicas");
}

function isActive({ notes, root }: Context, key: string, entry: Entry): boolean {
  const chosen = root.origin.variables.find("COMPOSE_PROFILES")?.split(/ *, */) ?? [""];
  const profiles = entry.get("profiles").texts();
  if (profiles.length > 0 && ![...profiles, "*"].some((profile) => chosen.includes(profile))) {
    notes.mention(
      entry.get("profiles").at,
      `${key} is left out, because it has profiles. To have it, import with COMPOSE_PROFILES=${
        Bun.$.escape(profiles[0]!)
      }`,
    );
    return false;
  }
  const isOff = replicasOf(entry).text() === "0";
  if (isOff) notes.mention(replicasOf(entry).at, `${key} is left out, because it has 0 replicas`);
  return !isOff;
}

function freeName(key: string, taken: ReadonlySet<string>): string {
  const isAllowed = (name: string): boolean =>
    problemOf(SERVICE_NAME, name) === undefined && !CLUSTER_SERVICES.includes(name);
  if (isAllowed(key)) return key;
  const base = isAllowed(validName(key)) ? validName(key) : `app-${validName(key)}`;
  let name = base;
  for (let count = 2; taken.has(name); count++) name = `${base}-${count}`;
  return name;
}

function readService(context: Context, key: string, name: string, entry: Entry): Service {
  const image = entry.get("image").text();
  const build = readBuild(context, name, entry);
  if (image === undefined && build === undefined) throw entry.refused(`${key} has neither image nor build`);
  const commands: Service["commands"] = new Map();
  for (const kind of ["entrypoint", "command"] as const) {
    if (entry.get(kind).value !== undefined) commands.set(kind, wordsOf(entry.get(kind)));
  }
  const links = entry.get("links").items().map((link) => [link.text()?.split(":")[0] ?? "", link] as const);
  const needs = new Map([...links, ...entry.get("depends_on").fields()]);
  const env = readEnvironment(context, name, entry);
  const script = [...commands.values()].flat().join(" ");
  const isClient = CLIENT_COMMAND.test(script) && !/entrypoint\.sh|\b(?:mongod|server)\b/.test(script);
  const server = isClient ? undefined : serverOf(build?.dockerfile.base ?? image ?? "");
  const network = { aliases: new Set<string>(), networks: networksOf(entry) };
  return {
    key,
    name,
    entry,
    image,
    build,
    server,
    env,
    commands,
    needs,
    ...network,
    check: [],
    guests: [],
    secretFiles: new Map(),
  };
}

function readEnvironment({ project, notes, passwords }: Context, service: string, entry: Entry): Map<string, Placed> {
  const env = new Map<string, Placed>();
  for (const item of entry.get("env_file").items()) {
    const file = pathIn(project, item, item.shortOr("path").text() ?? "");
    const text = project.text(file);
    if (text === undefined && item.get("required").text() !== "false") {
      notes.demand(
        item.at,
        `${service}: the env_file ${file} does not exist. Once it does, run`,
        `cell secret set ${service} --env-file ${Bun.$.escape(file)} --new`,
      );
    }
    const variables = item.origin.variables.or((name) => env.get(name)?.text);
    for (const [name, value] of variables.readFile(text ?? "", file, item.get("format").text() === "raw")) {
      passwords.addPrivate(name, value.text, value.at);
      env.set(name, value);
    }
  }
  for (const [name, value] of entry.get("environment").fields()) {
    const { variables, at } = value.origin;
    // A name without a value takes that of the shell or of .env.
    const isInherited = value.value === undefined && /^[A-Za-z_]\w*$/.test(name) && !SITE_VARIABLE.test(name);
    const text = isInherited
      ? variables.expand(`$${name}`, at) || variables.find(name)
      : value.text() ?? variables.find(name);
    if (text === undefined) env.delete(name);
    else env.set(name, { text, at });
  }
  return env;
}
