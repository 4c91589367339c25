import { abbreviatedList, MINUTE, orElse, toCellError, withOwnAddress } from "../../base/mod.ts";
import type { ValueType } from "../../host/toml/mod.ts";
import { parseImageReference } from "../../image/format/mod.ts";
import { CELL_KEYS } from "../../package/mod.ts";
import { ignoredInMount } from "../../package/unbundled/mod.ts";
import { type Setting, setting, type SettingValue, STAY_UP_LINE } from "../proposal/mod.ts";
import { commandWithSecrets } from "./command_secrets.ts";
import type { Connections } from "./connections.ts";
import { type Context, isAlone } from "./context.ts";
import { SITE_VARIABLE, UNCHOSEN_DOMAIN } from "./coolify.ts";
import { settingsOfBuild } from "./docker_build.ts";
import type { Entry } from "./entry.ts";
import { healthSettings, startMinutes } from "./health_check.ts";
import { networkSettings } from "./host_names.ts";
import type { Listener } from "./listeners.ts";
import { demandMachinePaths } from "./machine_paths.ts";
import { withMajorVersion } from "./major_versions.ts";
import { hasMark } from "./passwords.ts";
import { chooseUser } from "./root_user.ts";
import type { Secrets } from "./secrets.ts";
import { dataSettings, NO_PORT_VARIABLES } from "./servers.ts";
import { IMAGE_COMMAND, NAME_KEYS, replicasOf, type Service, textsOf } from "./service.ts";
import { guardSettings } from "./site_guards.ts";
import type { Storage } from "./storage.ts";
import { problemOf } from "./value_problem.ts";

/** The keys of a service that the steps of the import carry over, or explain themselves. */
const HANDLED_KEYS = [
  ...["image", "build", "entrypoint", "command", "user", "working_dir", "stop_signal", "stop_grace_period", "scale"],
  ...["environment", "env_file", "secrets", "volumes", "configs", "ports", "expose", "healthcheck", "depends_on"],
  ...["labels", "profiles", "extends", "deploy", "devices", "pre_start", ...NAME_KEYS],
];
/** The handled keys that a sidecar with an image cannot have. */
const PROGRAM_KEYS = ["stop_signal", "stop_grace_period", "healthcheck", "pre_start"];
/** The `start_timeout` of an image with volumes that sets none. */
const VOLUMES_START_MS = 5 * MINUTE;

type Row = { readonly path: string; readonly type: ValueType<unknown> };

/** The results of the steps for one service. */
export interface Translated extends Connections, Storage {
  /** The first service that builds the same image. */
  readonly builder: Service | undefined;
  readonly listener: Listener | undefined;
  readonly secrets: Secrets;
}

/** Returns the settings of a service's `cell.toml`, and notes the keys that have no place there. */
export function serviceSettings(context: Context, service: Service, translated: Translated): Setting[] {
  const { entry, name, commands } = service;
  const { builder, volumes, mounts, uses, after, listener, secrets: { names } } = translated;
  const { passwords, notes } = context;
  /** A value that `cell.toml` would refuse becomes a note, so that the file always loads. */
  const checked = (
    row: Row,
    key: string,
    value: SettingValue | undefined = entry.get(key).text() || undefined,
  ): Setting[] => {
    if (value === undefined) return [];
    const problem = hasMark(String(typeof value === "object" ? Object.entries(value) : value))
      ? "it contains a password"
      : problemOf(row.type, value);
    const dot = row.path.lastIndexOf(".");
    if (problem === undefined) return [{ table: row.path.slice(0, dot), key: row.path.slice(dot + 1), value }];
    notes.demand(entry.get(key).at, `${name}: ${key} is not carried over: ${problem}`);
    return [];
  };
  const withSecrets = (text: string): string =>
    passwords.replace(text, (one) => names.has(one) ? `{secret:${names.get(one)}}` : "");
  const files = [...mounts, ...service.secretFiles].map(([target, source]) => [target, withSecrets(source)]);
  const { image, program, settings } = CELL_KEYS;
  const rowOf = (key: string): Row => ({
    ...isEntrypoint(key) ? image.entrypoint : program.command,
    path: `cell.${key}`,
  });
  const ofGuest = (guest: Service): Setting[] => {
    const table = `cell.sidecars.${guest.name}`;
    const given = (row: Row, key: string, value: string | undefined): Setting[] =>
      value ? checked({ ...row, path: row.path.replace("cell", table) }, `${key} of ${guest.name}`, value) : [];
    noteOtherKeys(context, guest, HANDLED_KEYS.filter((key) => !PROGRAM_KEYS.includes(key)));
    return [
      ...imageSettings(context, guest, undefined, volumes).map((one) => ({ ...one, table })),
      ...given(image.user, "user", chooseUser(context, guest, translated)),
      ...given(image.workdir, "working_dir", guest.entry.get("working_dir").text()),
    ];
  };
  demandMachinePaths(context, service, translated, Object.fromEntries(files));
  const replicas = Number(replicasOf(entry).text() ?? 1);
  const canScale = volumes.size === 0 && listener?.table !== "cell.tcp";
  if (replicas > 1 && !canScale) {
    notes.mention(
      replicasOf(entry).at,
      `${name} has one instance instead of ${replicas} replicas, because it has volumes or [cell.tcp]`,
    );
  }
  noteOtherKeys(context, service, HANDLED_KEYS);
  // A file for development often names no volume, and its database is now to keep real data.
  const hasData = volumes.size > 0 || (context.beside !== undefined && service.server?.openFiles !== undefined);
  if (hasData) noteDataRisks(context, service);
  else if (service.server?.openFiles !== undefined) {
    notes.mention(
      entry.at,
      `${name} names no volume, so no other node has a copy of its data, and a release keeps only the image's own volumes. If its node is lost, the application waits for that node. To avoid both, add`,
      "[cell.data]",
      "open_files = true",
      STAY_UP_LINE,
    );
  }
  return [
    ...setting(
      "cell",
      "source",
      builder || mounts.size > 0 ? "../.." : undefined,
      "Paths start in the project's folder.",
    ),
    ...imageSettings(context, service, builder, volumes),
    ...service.guests.flatMap(ofGuest),
    ...[...commands].filter(([key, words]) => words.length > 0 || isEntrypoint(key)).flatMap(([key, words]) =>
      checked(rowOf(key), key, commandWithSecrets(context, service, key, words, names))
    ),
    ...checked(image.user, "user", chooseUser(context, service, translated)),
    ...checked(image.workdir, "working_dir"),
    ...checked(program.stopSignal, "stop_signal"),
    ...checked(settings.drainTimeoutMs, "stop_grace_period"),
    ...volumes.size > 0 ? checked(image.volumes, "volumes", [...volumes.keys()]) : [],
    ...files.length > 0 ? checked(image.mounts, "volumes", Object.fromEntries(files)) : [],
    ...ignoredFileSettings(context, service, mounts),
    ...isAlone(context) ? [] : networkSettings(context, service),
    ...uses.length > 0 ? checked(program.uses, "depends_on", uses) : [],
    ...setting("cell", "after", after, "A deploy finishes these first."),
    ...setting("cell", "secrets", passwords.within(textsOf(service).join()).flatMap((one) => names.get(one) ?? [])),
    ...variableSettings(context, service, translated),
    ...startSettings(service, translated),
    NO_PORT_VARIABLES,
    ...listenerSettings(listener),
    ...listener?.table === "cell.http" ? guardSettings(context, service) : [],
    ...healthSettings(context, service, names),
    ...hasData ? dataSettings(service.server) : [],
    ...setting(
      "cell.cluster",
      "where",
      archOf(entry) && [`arch=${archOf(entry)}`],
      "From platform. Cell emulates no processor.",
    ),
    ...replicas > 1 && canScale ? checked(CELL_KEYS.cluster.keep, "deploy", replicas) : [],
  ];
}

/** Docker shows the files of a mount that git ignores, and a deploy packs them only if `files` names them. */
function ignoredFileSettings({ project, notes }: Context, service: Service, mounts: Storage["mounts"]): Setting[] {
  // The deploy reports a folder that cannot be listed.
  const ignored = [
    ...new Set(
      [...mounts.values()].filter((path) => project.hasFolder(path))
        .flatMap((path) => orElse(() => ignoredInMount(project.path, path), [])),
    ),
  ];
  if (ignored.length === 0 || problemOf(CELL_KEYS.service.files.type, ignored)) return [];
  notes.mention(
    service.entry.get("volumes").at,
    `${service.name}: git ignores ${abbreviatedList(ignored)}, and they are packed without encryption. ` +
      "Move those that the image does not need from files to exclude",
  );
  return setting("cell", "files", ignored, "Git ignores these files of the mounts.");
}

function isEntrypoint(key: string): boolean {
  return IMAGE_COMMAND.test(key) && key.endsWith("entrypoint");
}

function imageSettings(
  { notes }: Context,
  { name, image = "", entry }: Service,
  builder: Service | undefined,
  volumes: Storage["volumes"],
): Setting[] {
  if (builder) return settingsOfBuild(builder.name, builder.build!);
  const problem = imageProblem(image);
  if (problem !== undefined) notes.demand(entry.get("image").at, `${name}: write its image into cell.toml: ${problem}`);
  if (problem !== undefined) return setting("cell", "image", "IMAGE");
  const pinned = withMajorVersion(image, [...volumes.keys()]);
  if (pinned === undefined) return setting("cell", "image", image);
  notes.choices.push(`${name}: ${pinned} instead of ${image}. Data that you bring along may need another version`);
  return setting("cell", "image", pinned, "Another major version may convert the files for good.");
}

function imageProblem(image: string): string | undefined {
  if (hasMark(image)) return "it has a variable that is named like a password";
  try {
    return void parseImageReference(image);
  } catch (error) {
    return toCellError(error).message;
  }
}

function variableSettings({ passwords, notes }: Context, service: Service, translated: Translated): Setting[] {
  const { secrets: { names, references } } = translated;
  const withHost: string[] = [];
  const settings = [...service.env].flatMap(([name, { text, at }]) => {
    const found = passwords.within(text);
    if (found[0]?.mark === text && (names.get(found[0]) ?? name) === name) return [];
    if (
      SITE_VARIABLE.test(name) && text.includes(UNCHOSEN_DOMAIN) && !textsOf(service).some((one) => one.includes(name))
    ) return [];
    const value = found.some((one) => names.has(one))
      ? { template: passwords.replace(text.split("$").join("$$"), (one) => references.get(one) ?? "") }
      : passwords.replace(text, () => "");
    const problem = problemOf(CELL_KEYS.service.env.type, { [name]: value });
    if (withOwnAddress(text) !== text) {
      notes.demand(at, `${service.name}: Cell replaces {host} and {port} in ${name}. To keep them, make it a secret`);
    }
    // A malformed name is often `- NAME: VALUE` in quotes, whose value may be a password.
    if (problem !== undefined) {
      notes.demand(
        at,
        `${service.name}: a variable is left out: ${/^[\w.-]+$/.test(name) ? problem : "expected NAME=VALUE"}`,
      );
    } else if (text.includes(UNCHOSEN_DOMAIN)) withHost.push(name);
    return problem === undefined ? setting("cell.env", name, value) : [];
  });
  for (const [key, words] of service.commands) if (words.join().includes(UNCHOSEN_DOMAIN)) withHost.push(key);
  if (withHost.length > 0) {
    notes.mention(
      (service.env.get(withHost[0]!) ?? service.entry.get(withHost[0]!)).at,
      `${service.name}: write your host name instead of *.${UNCHOSEN_DOMAIN} in ${withHost.join(", ")}`,
    );
  }
  return settings;
}

function startSettings(service: Service, { listener, volumes }: Translated): Setting[] {
  if (listener === undefined && service.check.length === 0) return [];
  const hasLongDefault = service.server?.openFiles !== undefined && volumes.size > 0;
  const minutes = startMinutes(service, hasLongDefault ? VOLUMES_START_MS : 0);
  return setting("cell", "start_timeout", minutes && `${minutes}m`);
}

function listenerSettings(listener: Listener | undefined): Setting[] {
  if (listener === undefined) return [];
  const { table, port, health } = listener;
  const ofSite = `Not public until it has hosts.${
    port === undefined ? " The deploy takes the port from the image." : ""
  }`;
  return [
    { table, comment: table === "cell.http" ? ofSite : "Not public. Other services reach it by name." },
    ...setting(table, "port", port),
    ...setting(table, "health", health),
  ];
}

function noteDataRisks({ notes }: Context, service: Service): void {
  const { name, server, entry } = service;
  const { at } = entry.get("volumes");
  if (server?.openFiles === "untested") {
    notes.mention(at, `${name}: Cell's tests of open_files do not cover this server. Keep its own backups too`);
  }
  if (server?.openFiles === "tested with journal") {
    notes.mention(at, `${name} loses its latest writes in a failover, unless its clients' URLs have journal=true`);
  }
  if (server?.openFiles === "tested with fsync" && !textsOf(service).join(" ").includes("appendfsync always")) {
    notes.mention(
      at,
      `${name} loses its latest writes in a failover, unless its command has --appendonly yes --appendfsync always`,
    );
  }
}

function archOf(service: Entry): string | undefined {
  return /^linux\/(amd64|x86_64|arm64)\b/.exec(service.get("platform").text() ?? "")?.[1]?.replace(
    /amd64|x86_64/,
    "x64",
  );
}

function noteOtherKeys(
  { notes }: Context,
  { name, entry, commands, check }: Service,
  handled: readonly string[],
): void {
  for (const [key, words] of [...commands, ["healthcheck", check] as const]) {
    // A sidecar with an image notes its own commands.
    if (key.includes(".") && IMAGE_COMMAND.test(key)) continue;
    const [found] = /\{(?:host|port|data|secret:\w+)\}/.exec(words.join(" ")) ?? [];
    if (found) notes.demand(entry.get(key).at, `${name}: Cell replaces ${found} in ${key}. Write it in another way`);
  }
  const isRestarted = /^(?:always|unless-stopped)$/.test(entry.get("restart").text() ?? "");
  notes.otherKeys(name, entry, [
    ...handled,
    ...archOf(entry) ? ["platform"] : [],
    ...isRestarted ? ["restart"] : [],
    ...entry.get("network_mode").text() === "none" ? ["network_mode"] : [],
  ]);
  const resources = entry.get("deploy").get("resources");
  notes.otherKeys(`${name}'s deploy`, entry.get("deploy"), ["replicas", "resources", "labels"]);
  notes.otherKeys(`${name}'s deploy`, resources, ["reservations"]);
  notes.otherKeys(`${name}'s reservations`, resources.get("reservations"), []);
  for (const need of entry.get("depends_on").fields().values()) {
    notes.otherKeys(`${name}'s depends_on`, need, ["condition", "required"]);
  }
  for (const item of entry.get("secrets").items()) notes.otherKeys(`${name}'s secrets`, item, ["source", "target"]);
}
