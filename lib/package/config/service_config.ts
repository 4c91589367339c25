import { resolve } from "node:path";
import { ruleFlaw, RULES, type ScalingRules } from "../../service/scaling_rules/mod.ts";
import { attempting, decodeText, orElse, orThrow, publicKeyIn, toCellError, tolerating } from "../../base/mod.ts";
import { assertUserServiceName, isServiceName } from "../../host/home/mod.ts";
import { type CapsidSettings, localPathProblem, writtenPathProblem } from "../../host/sandbox/mod.ts";
import { readBoundedFile } from "../../host/sys/mod.ts";
import {
  findTomlFile,
  isTable,
  KeyReader,
  parseToml,
  rowsOf,
  showValue,
  valueAt,
  type Values,
  type WrittenSettings,
} from "../../host/toml/mod.ts";
import type { ServiceRouting } from "../../service/mod.ts";
import { CONFIG_BYTES_MAX } from "../format/mod.ts";
import { writtenDataSettings } from "./data_settings.ts";
import { NO_HOST_NETWORK } from "./image_settings.ts";
import { writtenProgramSettings } from "./program_settings.ts";
import { CELL_KEYS } from "./cell_keys.ts";
import { applyStage, type BuildStage } from "./stage_config.ts";
import { templateSecrets } from "./template_secrets.ts";

/** The file beside a service's source that says how it is deployed. */
export const CONFIG_FILE = "cell.toml";
/** The maximum number of dependencies of one service. */
const DEPENDENCIES_MAX = 256;

/** The settings of `[cell.cluster]`: how many replicas of a service the cluster runs, and on which nodes. */
export type ClusterConfig = Values<typeof CELL_KEYS.cluster>;

/** The configuration of a dependency: a registry service that this service calls. */
export type DependencyConfig = Required<Values<typeof CELL_KEYS.dependency>>;

/** The parsed `cell.toml` of a service. The command line overrides it. `CELL_KEYS` describes the fields. */
export interface ServiceConfig extends Omit<Values<typeof CELL_KEYS.service>, "isPublic"> {
  isPublic?: true;
  cpuTarget?: number;
  /** The autoscaling rules, apart from the replica bounds. */
  scaling?: ScalingRules;
  /** The services that may call this one. If absent, all may. */
  allow?: string[];
  /**
   * The registry dependencies, by the name that the code imports. They come from `[cell.dependencies]`, and from tables
   * below `[cell]` that have an `authority`.
   */
  dependencies?: Record<string, DependencyConfig>;
  routing?: ServiceRouting;
  cluster?: ClusterConfig;
  capsid?: CapsidSettings;
  /** The settings as written, which go into the manifest. `releaseSettings` and `programSettings` read them. */
  settings?: WrittenSettings;
}

/** The configuration of a source without a `cell.toml`. Compare by identity to distinguish it from an empty file's. */
export const NO_CONFIG: ServiceConfig = Object.freeze({});

/** The texts of `withConfigText`, by their absolute paths. */
const pendingTexts = new Map<string, string>();

/** Advice for common mistakes in key names. */
const ADVICE: readonly (readonly [path: RegExp, advice: string])[] = [
  [/^cell\.cluster\.(?:replicas|instances|count)$/, "The number of replicas is keep."],
  [/^cell\.cluster\.constraints$/, "Conditions are written as where."],
  [
    /^cell\.(?:cluster|routing).*\.(?:labels|capacity|weight)$/,
    "It belongs to a machine: write it below [node] in its node.toml.",
  ],
  [/^cell\.routing\..+\.shed$/, "It belongs to the service that is called."],
  [
    /^cell\.(?:capsid\.)?(?:privileged|privileges|cap_add|capabilities|security_opt|sysctls)$/,
    "Privileges are not supported: an image runs as one user, without capabilities.",
  ],
  [/^cell\.capsid\.devices$/, "An image has devices below [cell]. Another service names them in write."],
  [/^cell\.(?:capsid\.)?(?:network_mode|host_network)$/, NO_HOST_NETWORK],
  [/^cell\.working_dir$/, "Write workdir."],
  // The `autoscaler` role's name for cpu_target is target_cpu.
  [/^cell\.biology\.target_(cpu|in_flight|rps|p99|memory|metric).*/, "Write $1_target."],
  [/^cell\.(?!(?:biology|access|routing|capsid|cluster)\.).+\.version$/, "cell.lock holds the release."],
];

/** The path of a folder's `cell.toml`, in any letter case. The file need not exist. */
export function configFile(folder: string): string {
  return findTomlFile(folder, CONFIG_FILE);
}

/**
 * Reads the `cell.toml` of a folder; empty when there is none. Throws INVALID_ARGUMENT, which names the file, the line,
 * the key, what was expected and what was found, when it cannot be used.
 */
export function readServiceConfig(folder: string, stage?: BuildStage): ServiceConfig {
  const path = configFile(folder);
  const text = readConfigText(path);
  return text === undefined ? NO_CONFIG : parseServiceConfig(path, text, stage);
}

/**
 * Throws like `readServiceConfig` if a path in `[cell.capsid]` is missing on this machine, or would expose the Cell
 * home.
 */
export function assertCapsidPaths(folder: string, capsid: CapsidSettings): void {
  const problem = localPathProblem(capsid);
  if (problem === undefined) return;
  const path = configFile(folder);
  throw readerOf(path, readConfigText(path) ?? "").errorAt(["cell", "capsid", problem.key], problem.message);
}

/** Parses the text of a `cell.toml`. `path` is used in errors. */
export function parseServiceConfig(path: string, text: string, stage?: BuildStage): ServiceConfig {
  const reader = readerOf(path, text);
  if (stage !== undefined) applyStage(reader, stage);
  const dependencies = takeDependencies(reader);
  const of = takeRoutingOfOthers(reader);
  reader.refuseUnknown();
  const { isPublic, ...service } = reader.read(CELL_KEYS.service);
  const { cpuTarget, ...scaling } = readScaling(reader, service);
  if (scaling.nearMs !== undefined) assertPrefersNear(reader);
  const settings = {
    ...reader.written(CELL_KEYS.settings),
    ...writtenProgramSettings(reader),
    ...writtenDataSettings(reader),
  };
  const unlisted = new Set(templateSecrets(reader, service.env)).difference(new Set(service.secrets));
  return {
    ...service,
    ...unlisted.size > 0 && { secrets: [...service.secrets ?? [], ...unlisted] },
    ...Object.keys(settings).length > 0 && { settings },
    ...isPublic && { isPublic },
    ...cpuTarget !== undefined && { cpuTarget },
    ...Object.keys(scaling).length > 0 && { scaling },
    ...Object.keys(dependencies).length > 0 && { dependencies },
    ...reader.table("cell", "access") && reader.read(CELL_KEYS.access),
    ...reader.table("cell", "routing") &&
      { routing: { own: reader.read(CELL_KEYS.routing), of, ...reader.read(CELL_KEYS.overload) } },
    ...reader.table("cell", "capsid") && { capsid: readCapsid(reader) },
    ...reader.table("cell", "cluster") && { cluster: reader.read(CELL_KEYS.cluster) },
  };
}

function readerOf(path: string, text: string): KeyReader {
  return new KeyReader({ keys: CELL_KEYS, code: "INVALID_ARGUMENT", advice }, path, text);
}

function advice(path: string, value: unknown): string | undefined {
  const isAuthor = typeof value === "string" && (/^ed25519:/i.test(value) || publicKeyIn(value) !== undefined);
  const [, name] = /^cell\.([^.]+)$/.exec(path) ?? [];
  if (isAuthor && name) return `A dependency is a table: ${name} = { authority = "ed25519:..." }`;
  if (name === "network" && value === "host") return NO_HOST_NETWORK;
  const found = ADVICE.find(([pattern]) => pattern.test(path));
  return found && path.replace(...found);
}

/** Reads the dependencies below `[cell]` and in `[cell.dependencies]`. */
function takeDependencies(reader: KeyReader): Record<string, DependencyConfig> {
  const dependencies = new Map<string, DependencyConfig>();
  const take = (...keys: string[]): void => {
    const name = keys.at(-1)!;
    if (dependencies.has(name)) throw reader.refused(keys, "it also stands below [cell]. Remove one of them.");
    if (dependencies.size === DEPENDENCIES_MAX) {
      throw reader.refused(keys, `expected at most ${DEPENDENCIES_MAX} dependencies, found more`);
    }
    if (!isTable(reader.table(...keys.slice(0, -1))![name])) {
      throw reader.refused(keys, 'expected a table such as { authority = "ed25519:...", mirrors = ["URL"] }');
    }
    orThrow(() => assertUserServiceName(name), (error) => reader.refused(keys, toCellError(error).message));
    const { service = name, ...author } = reader.take(CELL_KEYS.dependency, ...keys);
    dependencies.set(name, { ...author, service });
  };
  for (const [name, value] of Object.entries(reader.table("cell") ?? {})) {
    if (isDependency(name, value)) take("cell", name);
  }
  for (const name of Object.keys(reader.table("cell", "dependencies") ?? {})) take("cell", "dependencies", name);
  return Object.fromEntries(dependencies);
}

/**
 * Whether an entry of `[cell]` is a dependency. A table with an `authority` is one even if it is named like a key, so
 * that adding keys breaks no file. `env` is exempt, since a variable may be called authority. Under other names, a
 * table with a misspelt `authority` is reported as an invalid dependency.
 */
function isDependency(name: string, value: unknown): boolean {
  if (!isTable(value) || name === "env") return false;
  const isKey = rowsOf(CELL_KEYS).some(({ path }) => path.split(".")[1] === name);
  return isKey
    ? typeof value["authority"] === "string"
    : Object.keys(value).some((key) => /^(?:author(?:ity)?|mirrors?)$/i.test(key));
}

/** Reads the tables `[cell.routing.NAME]`. */
function takeRoutingOfOthers(reader: KeyReader): ServiceRouting["of"] {
  const tables = Object.entries(reader.table("cell", "routing") ?? {}).filter(([, value]) => isTable(value));
  return Object.fromEntries(tables.map(([name]) => {
    if (!isServiceName(name)) throw reader.refused(["cell", "routing", name], "expected the name of a service");
    return [name, reader.take(CELL_KEYS.routing, "cell", "routing", name)];
  }));
}

/** Reads the scaling rules, and throws if they contradict each other or the maximum replica count. */
function readScaling(reader: KeyReader, { minReplicas = 0, maxReplicas = Infinity }): ScalingRules {
  if (minReplicas > maxReplicas) {
    throw reader.refused(
      ["cell", "biology", "min_replicas"],
      `expected at most max_replicas, which is ${maxReplicas}, found ${minReplicas}. ` +
        `Write for example min_replicas = ${maxReplicas}`,
    );
  }
  const rules = reader.read(CELL_KEYS.scaling);
  const flaw = ruleFlaw(rules, maxReplicas);
  if (flaw === undefined) return rules;
  const value = rules[flaw.name];
  const found = isTable(value)
    ? Object.entries(value).map((entry) => entry.map(showValue).join(" = "))
    : [showValue(value)];
  throw reader.refused(
    ["cell", "biology", RULES[flaw.name].key],
    `expected ${flaw.expected}, found ${found.join(", ")}`,
  );
}

/**
 * Throws unless the routing strategy chooses instances by distance or latency, since a nearby replica is useless
 * otherwise.
 */
function assertPrefersNear(reader: KeyReader): void {
  const { strategy = "adaptive" } = reader.read(CELL_KEYS.routing);
  if (["adaptive", "geographic", "fastest"].includes(strategy)) return;
  throw reader.refused(
    ["cell", "cluster", "near"],
    `callers with strategy = "${strategy}" do not prefer a near instance. Remove near, or write strategy = "adaptive"`,
  );
}

/** Reads `[cell.capsid]`. Its paths need not exist here, since another machine may run the service. */
function readCapsid(reader: KeyReader): CapsidSettings {
  const settings = { ...reader.read(CELL_KEYS.capsid), limits: reader.read(CELL_KEYS.limits) };
  const problem = writtenPathProblem(settings);
  if (problem !== undefined) throw reader.errorAt(["cell", "capsid", problem.key], problem.message);
  const { sandbox, network } = settings;
  if (network === "all" || (sandbox !== "off" && (sandbox !== "landlock" || network === "cluster"))) return settings;
  throw reader.refused(
    ["cell", "capsid", "network"],
    `"${network}" cannot be kept with sandbox = "${sandbox}". Write for example sandbox = "bubblewrap"`,
  );
}

/** Reads a `cell.toml`, never beyond its size limit. Returns undefined if the file does not exist. */
export function readConfigText(path: string): string | undefined {
  const pending = pendingTexts.get(resolve(path));
  if (pending !== undefined) return pending;
  const read = (): Uint8Array => readBoundedFile(path, CONFIG_BYTES_MAX, `it has more than ${CONFIG_BYTES_MAX} bytes`);
  const bytes = attempting(`reading ${path}`, "INVALID_ARGUMENT", () => tolerating(["ENOENT", "ENOTDIR"], read));
  return bytes && decodeText(bytes, `reading ${path}`);
}

/** Runs `work` as if the `cell.toml` at `path` had this text. The file stays as it is, also if the process is killed. */
export async function withConfigText(path: string, text: string, work: () => Promise<void>): Promise<void> {
  pendingTexts.set(resolve(path), text);
  await work().finally(() => pendingTexts.delete(resolve(path)));
}

/**
 * Whether a service has a list of build commands, or a `source` that another service may build. Cell 0.2.0 knew
 * neither, so the rules for such a service cannot break an earlier project.
 */
export function hasBuildListOrSource({ build, source }: ServiceConfig): boolean {
  return Array.isArray(build?.[0]) || source !== undefined;
}

/** Whether `path` is a folder whose `cell.toml` has `[app]`. In a file that is not valid TOML, the header alone counts. */
export function isAppFolder(path: string): boolean {
  const text = orElse(() => readConfigText(configFile(path)), undefined) ?? "";
  return orElse(() => isTable(valueAt(parseToml(text), ["app"])), /^\s*\[app\]/m.test(text));
}
