import { posix } from "node:path";
import { CellError, succeeds, toCellError } from "../../base/mod.ts";
import { volumeFolder } from "../../host/home/mod.ts";
import { parseValue } from "../../host/toml/mod.ts";
import type { ImageSettings } from "../../service/proxy_protocol/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";
import { dataSettings } from "./data_settings.ts";
import { IMAGE_KEYS } from "./image_keys.ts";
import { programSettings } from "./program_settings.ts";
import type { ServiceConfig } from "./service_config.ts";
import { guardBypass } from "./site_settings.ts";
import { IMAGE_HEALTH_CHECK } from "./health_keys.ts";

/** The parts of an image's configuration that a deploy needs. */
export interface ImageDefaults {
  readonly volumes: readonly string[];
  /** The exposed TCP ports. */
  readonly ports: readonly number[];
  /** A signal's name, or its number on Linux. */
  readonly stopSignal?: string | undefined;
  /** The image's own values of the variables that Cell sets. */
  readonly portVariables?: { readonly HOST?: string; readonly PORT?: string } | undefined;
  readonly healthCommand?: readonly string[] | undefined;
}

const SSH_PORT = 22;

/** The numbers of the stop signals on Linux. A deploy from macOS would find others in `node:os`. */
const LINUX_SIGNALS: { readonly [number: string]: NodeJS.Signals } = {
  1: "SIGHUP",
  2: "SIGINT",
  3: "SIGQUIT",
  10: "SIGUSR1",
  12: "SIGUSR2",
  15: "SIGTERM",
  28: "SIGWINCH",
};

/**
 * Fills in `volumes`, `port`, `stop_signal` and `{healthcheck}` from the image, so that a node that has only the package knows them.
 * Throws INVALID_ARGUMENT if the volumes or the port contradict another setting.
 */
export function withImageDefaults(
  written: ServiceConfig,
  defaults: ImageDefaults,
): { config: ServiceConfig; warnings: string[] } {
  const { image, http, isTcp, health } = programSettings(written);
  const { reference, volumes, port } = image!;
  const settings = { ...written.settings };
  const warnings: string[] = [];

  const wantsNoVolumes = settings[IMAGE_KEYS.volumes.path] !== undefined && volumes.length === 0;
  if (!wantsNoVolumes) settings[IMAGE_KEYS.volumes.path] = allVolumes(image!, defaults);

  const { ports, stopSignal } = defaults;
  const isServer = http !== undefined || isTcp;
  // Without the variables, the instance sees what listens, which a setting may have moved away from the exposed port.
  if (isServer && port === undefined && ports.length === 1 && image!.hasPortVariables !== false) {
    settings[(isTcp ? IMAGE_KEYS.tcpPort : IMAGE_KEYS.httpPort).path] = ports[0];
  }
  if (isServer) warnings.push(...checkPort({ ...written, settings }, defaults));

  const { path, type } = CELL_KEYS.program.stopSignal;
  if (stopSignal && settings[path] === undefined) {
    const signal = LINUX_SIGNALS[stopSignal] ?? type.read(stopSignal);
    if (signal !== undefined) settings[path] = signal;
    else warnings.push(`${reference} asks for the stop signal ${JSON.stringify(stopSignal)}, and gets SIGTERM`);
  }

  if (health?.command[0] === IMAGE_HEALTH_CHECK) {
    const lack = `[cell.health] asks for ${IMAGE_HEALTH_CHECK}, and ${reference} has no HEALTHCHECK. Write a command`;
    if (defaults.healthCommand === undefined) throw new CellError("INVALID_ARGUMENT", lack);
    settings[CELL_KEYS.health.command.path] = [...defaults.healthCommand];
  }

  const config = { ...written, settings };
  assertOneInstance(config);
  const bypass = guardBypass(programSettings(config));
  if (bypass !== undefined) throw new CellError("INVALID_ARGUMENT", bypass);
  return { config, warnings: [...warnings, ...checkCopiedData(written, programSettings(config).image!.volumes)] };
}

/** Returns the warnings about the port of a server. */
function checkPort(config: ServiceConfig, { ports, portVariables = {} }: ImageDefaults): string[] {
  const { image, isTcp } = programSettings(config);
  const { reference, port, hasPortVariables = true } = image!;
  const own = Number(portVariables.PORT) || undefined;
  const likely = ports.find((one) => one !== SSH_PORT) ?? own;
  const portLine = `port = ${likely ?? "NUMBER"} below [cell.${isTcp ? "tcp" : "http"}]`;
  const exposes = `${reference} exposes ${ports.length === 0 ? "no port" : `the ports ${ports.join(", ")}`}`;
  if (!hasPortVariables) return [];
  const warnings: string[] = [];
  if (port === undefined && ports.length > 1) {
    warnings.push(`${exposes}, so Cell expects it at $PORT. To choose one, write ${portLine}`);
  }
  const ofCell = { HOST: "0.0.0.0", PORT: String(port ?? "a free port") };
  // The service's own variables and secrets replace those of Cell, so the user has chosen these values.
  const chosen = [...Object.keys(config.env ?? {}), ...config.secrets ?? []];
  const replaced = (["HOST", "PORT"] as const)
    .filter((name) => (portVariables[name] ?? ofCell[name]) !== ofCell[name] && !chosen.includes(name))
    .map((name) => `${name}=${portVariables[name]} with ${ofCell[name]}`);
  if (replaced.length === 0) return warnings;
  const remedy = `write port_variables = false below [cell]${port === undefined ? `, and ${portLine}` : ""}`;
  return [
    ...warnings,
    `Cell replaces ${replaced.join(" and ")} in ${reference}. If the image needs its own, ${remedy}`,
  ];
}

/** Returns the warnings about `[cell.data]`. Throws if there is no volume to copy, unless the user wrote `volumes = []`. */
function checkCopiedData(written: ServiceConfig, volumes: readonly string[]): string[] {
  const data = dataSettings(written);
  if (data === undefined) return [];
  if (volumes.length === 0) {
    const problem =
      `[cell.data] copies only volumes, and ${programSettings(written).image!.reference} has no volume, ` +
      'so none of its files are copied. Name the folders of its data below [cell], as in volumes = ["/data"]';
    if (written.settings?.[IMAGE_KEYS.volumes.path] === undefined) throw new CellError("INVALID_ARGUMENT", problem);
    return [problem];
  }
  return data.exclude.filter((pattern) => volumes.some((path) => `${pattern}/`.startsWith(`${path}/`))).map((pattern) =>
    `[cell.data] exclude: "${pattern}" is a path in the image, but patterns start in the data folder. ` +
    `Write "${volumeFolder(pattern)}"`
  );
}

/**
 * Adds the image's volumes to the written ones, as Docker does. Otherwise a volume for a database's dumps would leave the
 * database itself in the root, which each release discards.
 */
function allVolumes({ reference, volumes: written, mounts }: ImageSettings, defaults: ImageDefaults): string[] {
  const { type } = IMAGE_KEYS.volumes;
  const own = defaults.volumes.map((path) => posix.resolve("/", path)).filter((path) => !(path in mounts));
  const added = written.length === 0 ? own : own.filter((path) => succeeds(() => parseValue(type, [path])));
  try {
    return parseValue(type, [...new Set([...written, ...added])]);
  } catch (error) {
    const why = `${toCellError(error).message}. Name the folders of its data below [cell], as in volumes = ["/data"]`;
    throw new CellError("INVALID_ARGUMENT", `the volumes of ${reference}: ${why}`, { cause: error });
  }
}

function assertOneInstance(config: ServiceConfig): void {
  const { volumes } = programSettings(config).image!;
  const { swap, minReplicas = 1, maxReplicas = 1 } = config;
  const [setting] = [
    ...swap === "beside" ? ['swap = "beside"'] : [],
    ...minReplicas > 1 ? [`min_replicas = ${minReplicas}`] : [],
    ...maxReplicas > 1 ? [`max_replicas = ${maxReplicas}`] : [],
  ];
  if (volumes.length === 0 || setting === undefined) return;
  throw new CellError(
    "INVALID_ARGUMENT",
    `${setting}: an image with volumes has one instance at a time, because two would share ${volumes.join(", ")}. ` +
      "If it keeps nothing there, write volumes = [] below [cell]",
  );
}
