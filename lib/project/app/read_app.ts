import { join, relative, resolve } from "node:path";
import { type AppNames, CellError, CLUSTER_SERVICES, PEERS_MAX, prefixedName, tolerating } from "../../base/mod.ts";
import { inspectPath, usersThatCount } from "../../host/file_trust/mod.ts";
import { assertUserServiceName, isServiceName, serviceNameOf } from "../../host/home/mod.ts";
import { KeyReader, rowsOf } from "../../host/toml/mod.ts";
import {
  claimedHosts,
  CONFIG_FILE,
  configFile,
  networkMembers,
  programSettings,
  publicPortsOf,
  readConfigText,
  type ServiceIdentity,
  serviceIdentity,
} from "../../package/mod.ts";
import { APP_KEYS } from "./app_keys.ts";
import { appFolderAround, findServiceFolders } from "./find_services.ts";
import { readStageTables, type StageTables } from "./stage_tables.ts";
import { appFilesCommand, servicesDirectlyIn } from "./plain_services.ts";

/** An application as its folder describes it. */
export interface App extends AppNames {
  /** Whether `[app] name` is written. Otherwise the name depends on the folder of the checkout. */
  readonly isNamed: boolean;
  /** The absolute path of the application's folder. */
  readonly folder: string;
  /** The production services that all stages share. */
  readonly shared: readonly string[];
  /** The names of the secrets that a deploy makes. */
  readonly generatedSecrets: readonly string[];
  /** The application's services, sorted by name. */
  readonly services: readonly ServiceIdentity[];
  /** The hosts that its services claim in production. */
  readonly hosts: readonly string[];
  readonly stages: StageTables;
}

/**
 * Reads an application and the `cell.toml` of each of its services. Throws INVALID_ARGUMENT with the position of an
 * error.
 */
export function readApp(path: string): App {
  const { reader, prefix, network: sharing, ...app } = readAppTable(path);
  const services = readServices(app.folder);
  const hosts = services.flatMap(({ config }) => claimedHosts(programSettings(config).http));
  const ports = services.flatMap(({ config }) => publicPortsOf(config));
  const names = services.map(({ name }) => name);
  const prefixed = prefix ? names : [];
  assertPrefixFits(reader, { name: app.name, prefixed });
  const network = sharing && networkMembers(services);
  if (network !== undefined && network.length > PEERS_MAX) {
    throw reader.refused(["app", "network"], `it takes at most ${PEERS_MAX} services, and found ${network.length}`);
  }
  return {
    ...app,
    prefixed,
    ...network && { network },
    services,
    hosts,
    stages: readStageTables(reader, names, hosts, ports),
  };
}

/** Reads only an application's name, even if its services are invalid. Throws like `readApp`. */
export function readAppName(path: string): string {
  return readAppTable(path).name;
}

/**
 * Returns the names of the application that contains `path`; undefined if there is none, or if its `cell.toml` belongs
 * to another user. Only with a prefix or a shared network does it read the services, and throw for a faulty one.
 */
export function appAround(path: string): AppNames | undefined {
  const folder = appFolderAround(path);
  if (folder === undefined || !inspectPath(configFile(folder), usersThatCount(path))?.isOwn) return undefined;
  const { name, prefix, network, generatedSecrets } = parseAppTable(folder, configFile(folder));
  const secrets = generatedSecrets.length > 0 && { generatedSecrets };
  if (prefix || network) {
    const app = readApp(folder);
    return { name: app.name, prefixed: app.prefixed, ...app.network && { network: app.network }, ...secrets };
  }
  // A checkout in a folder such as 20261231 has no name, and still deploys single services.
  return tolerating(CellError, () => ({ name: name ?? nameOfFolder(folder), prefixed: [], ...secrets }));
}

type AppTable = Pick<App, "shared" | "generatedSecrets"> & {
  name?: string | undefined;
  prefix: boolean;
  network?: "shared" | undefined;
  reader: KeyReader;
};

function readAppTable(path: string): AppTable & Pick<App, "name" | "isNamed" | "folder"> {
  const folder = resolve(path);
  const { name, ...table } = parseAppTable(folder, trustedConfigFile(folder, folder));
  return { ...table, name: name ?? nameOfFolder(folder), isNamed: name !== undefined, folder };
}

function nameOfFolder(folder: string): string {
  return serviceNameOf(join(folder, "index.ts"));
}

function parseAppTable(folder: string, file: string): AppTable {
  const reader = new KeyReader({ keys: APP_KEYS, code: "INVALID_ARGUMENT", advice }, file, readConfigText(file) ?? "");
  if (reader.table("app") === undefined) throw refusal(folder, `expected a ${CONFIG_FILE} with [app]`);
  reader.refuseUnknown([], [...rowsOf(APP_KEYS).map((row) => row.path.split(".")), ["stage"]]);
  return { ...reader.read(APP_KEYS.app), reader };
}

/** Throws unless each short name has exactly one meaning, and a valid full name. */
function assertPrefixFits(reader: KeyReader, app: AppNames): void {
  for (const name of app.prefixed) {
    const full = prefixedName(name, app);
    const refused = (why: string): CellError =>
      reader.refused(["app", "prefix"], `${why}. Give ${name} another [cell] name`);
    if (CLUSTER_SERVICES.includes(name)) throw refused(`${name} means Cell's own service`);
    if (!isServiceName(full)) throw refused(`${full} would have ${full.length} characters, and the limit is 63`);
    if (app.prefixed.includes(full)) throw refused(`${full} would mean two of the application's services`);
  }
}

function readServices(root: string): ServiceIdentity[] {
  const services = new Map<string, ServiceIdentity>();
  for (const folder of findServiceFolders(root)) {
    trustedConfigFile(root, folder);
    const service = serviceIdentity(folder, undefined);
    assertUserServiceName(service.name);
    const other = services.get(service.name);
    if (other !== undefined) {
      const both = `${relative(root, other.folder)} and ${relative(root, folder)}`;
      throw refusal(root, `the services in ${both} are both named ${service.name}. Give one another [cell] name`);
    }
    services.set(service.name, service);
  }
  if (services.size === 0) {
    const command = appFilesCommand(root, servicesDirectlyIn(root));
    const how = command === "" ? "" : `, which may be empty: ${command}`;
    throw refusal(root, `it has no service. A service is a folder below it with a ${CONFIG_FILE}${how}`);
  }
  return [...services.values()].sort((a, b) => a.name < b.name ? -1 : 1);
}

/**
 * Returns the path of a folder's `cell.toml`, and throws if another user could have written it. Services are discovered
 * automatically, so that user could otherwise add one.
 */
function trustedConfigFile(root: string, folder: string): string {
  const file = configFile(folder);
  const objection = inspectPath(file, usersThatCount(root))?.objection;
  if (objection === undefined) return file;
  const remedy = objection.remedy === undefined ? "" : `. Close it to others: ${objection.remedy}`;
  throw refusal(root, `${relative(root, file)} is not trusted, because ${objection.why}${remedy}`);
}

function advice(path: string): string | undefined {
  if (path === "cell") {
    return `An application is no service: write [cell] into the ${CONFIG_FILE} of a folder below it.`;
  }
  return /^stage\.[^.]+\.[^.]+\.cell$/.test(path)
    ? "Leave out .cell: a stage's table is [stage.STAGE.SERVICE], with the keys of the service's [cell]."
    : undefined;
}

function refusal(folder: string, why: string): CellError {
  return new CellError("INVALID_ARGUMENT", `reading the application ${folder}: ${why}`);
}
