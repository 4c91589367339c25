import { didYouMean, formatPublicKey, publicKeyIn, toCellError } from "../../../base/mod.ts";
import { assertUserServiceName, isTable, type TomlTable as Table } from "../../../host/home/mod.ts";
import { type ConfigReader, show } from "./config_reader.ts";

/** Dependencies of one service. */
export const DEPENDENCIES_MAX = 256;

const KEYS = ["authority", "mirrors", "service"];
const EXAMPLE = '{ authority = "ed25519:...", mirrors = ["github.com/acme/exchange"] }';

/** A service of the registry that another one calls. */
export interface DependencyConfig {
  /** The author's key, "ed25519:" and 64 hexadecimal digits in lower case. */
  readonly authority: string;
  /** Places that may have the author's records. */
  readonly mirrors: readonly string[];
  /** The author's name for the service. It differs from the dependency's name only where `service` says so. */
  readonly service: string;
}

/** The keys of `[cell]` that are meant as dependencies: tables with a key of a dependency, and no name of `ownKeys`. */
export function dependencyKeys(cell: Table, ownKeys: readonly string[]): string[] {
  return Object.keys(cell).filter((key) => !ownKeys.includes(key) && looksLikeDependency(cell[key]));
}

/** The dependencies below `[cell]` and in `[cell.dependencies]`, by the name that the code imports. Throws INVALID_ARGUMENT. */
export function readDependencies(
  reader: ConfigReader,
  cell: Table,
  ownKeys: readonly string[],
): Record<string, DependencyConfig> {
  const listed = reader.table("cell.dependencies", cell["dependencies"]);
  const direct = dependencyKeys(cell, ownKeys);
  const twice = direct.find((name) => Object.hasOwn(listed, name));
  if (twice !== undefined) {
    throw reader.refused(twice, `${twice} stands below [cell] and in [cell.dependencies]. Remove one of them.`);
  }
  const count = direct.length + Object.keys(listed).length;
  if (count > DEPENDENCIES_MAX) {
    throw reader.refused("dependencies", `expected at most ${DEPENDENCIES_MAX} dependencies, found ${count}`);
  }
  return Object.fromEntries([
    ...direct.map((name) => [name, readDependency(reader, "cell", name, cell[name])]),
    ...Object.keys(listed).map((name) => [name, readDependency(reader, "cell.dependencies", name, listed[name])]),
  ]);
}

/** Throws INVALID_ARGUMENT for a dependency below `[cell]` whose name is one of `ownKeys`. */
export function refuseShadowed(reader: ConfigReader, cell: Table, ownKeys: readonly string[]): void {
  const name = ownKeys.find((key) => {
    const authority = isTable(cell[key]) ? cell[key]["authority"] : undefined;
    // A variable may be called authority.
    return key !== "env" && typeof authority === "string";
  });
  if (name === undefined) return;
  throw reader.refused(name, `[cell] uses the key ${name} itself. Write this dependency below [cell.dependencies].`);
}

function looksLikeDependency(value: unknown): boolean {
  return isTable(value) && Object.keys(value).some((key) => /^(?:author(?:ity)?|mirrors?)$/i.test(key));
}

function readDependency(reader: ConfigReader, table: string, name: string, value: unknown): DependencyConfig {
  const refused = (why: string) => reader.refused(name, `[${table}] ${name}: ${why}`);
  if (!isTable(value)) throw refused(`expected a table such as ${EXAMPLE}, found ${show(value)}`);
  const other = Object.keys(value).find((key) => !KEYS.includes(key));
  if (other !== undefined) {
    const advice = other === "version" ? " cell.lock holds the release." : didYouMean(other, KEYS);
    throw refused(`there is no key ${other}.${advice}`);
  }
  const { authority, mirrors = [], service = name } = value;
  const key = typeof authority === "string" ? publicKeyIn(authority) : undefined;
  if (key === undefined) {
    const found = authority === undefined ? "nothing" : show(authority);
    throw refused(`authority: expected the author's key, "ed25519:" and 64 hexadecimal digits, found ${found}`);
  }
  const places: unknown[] = Array.isArray(mirrors) ? mirrors : [mirrors];
  const wrong = places.find((place) => typeof place !== "string" || place === "" || place.includes("\0"));
  if (wrong !== undefined) {
    throw refused(`mirrors: expected a list such as ["github.com/acme/exchange"], found ${show(wrong)}`);
  }
  if (typeof service !== "string") throw refused(`service: expected a name in quotes, found ${show(service)}`);
  try {
    [name, service].forEach(assertUserServiceName);
  } catch (error) {
    throw refused(toCellError(error).message);
  }
  return { authority: formatPublicKey(key), mirrors: places as string[], service };
}
