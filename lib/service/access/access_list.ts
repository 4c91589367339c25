import { ANYONE, CellError, formatPublicKey, parsePublicKey } from "../../base/mod.ts";
import { isServiceName } from "../../host/home/mod.ts";
import { parseForeignName } from "../federation/mod.ts";

/** The maximum number of patterns in an access list. */
export const ACCESS_PATTERNS_MAX = 64;

/** The services that may call a service. */
export interface AccessList {
  readonly names: ReadonlySet<string>;
  /** The allowed name prefixes, such as "ops-" for "ops-*". */
  readonly prefixes: readonly string[];
  /** Callers of other clusters: "ed25519:KEY" for all of one, "trader@ed25519:KEY" for one service. */
  readonly foreignCallers: ReadonlySet<string>;
  /** The cluster keys that occur in `foreignCallers`. */
  readonly clusters: ReadonlySet<string>;
  /** Whether the list has "*@*". */
  readonly admitsAnyone: boolean;
}

/**
 * Parses an access list. A pattern is a name ("trader"), a prefix ("ops-*"), "*" for the whole cluster, "cell" for
 * commands at a shell, the key of another cluster, or "*@*" for anyone.
 * Throws INVALID_ARGUMENT, naming the pattern, for anything else.
 */
export function parseAccessList(patterns: readonly string[]): AccessList {
  if (patterns.length > ACCESS_PATTERNS_MAX) {
    throw unusable(
      `expected at most ${ACCESS_PATTERNS_MAX} names, found ${patterns.length}. Use one with a * for many.`,
    );
  }
  const names = new Set<string>();
  const prefixes: string[] = [];
  const foreignCallers = new Set<string>();
  for (const pattern of patterns) {
    if (pattern === ANYONE) continue;
    const foreignCaller = foreignCallerIn(pattern);
    if (foreignCaller !== undefined) foreignCallers.add(foreignCaller);
    else if (isServiceName(pattern)) names.add(pattern);
    else if (isPrefixPattern(pattern)) prefixes.push(pattern.slice(0, -1));
    else {
      const found = JSON.stringify(pattern.slice(0, 80));
      throw unusable(
        `expected a service's name ("trader") or the beginning of names and a * ("ops-*"), found ${found}`,
      );
    }
  }
  return {
    names,
    prefixes,
    foreignCallers,
    admitsAnyone: patterns.includes(ANYONE),
    clusters: new Set(foreignCallers.values().map((foreignCaller) => foreignCaller.split("@").at(-1)!)),
  };
}

/** The usual spelling of a pattern with a key; undefined for a pattern without. Throws INVALID_ARGUMENT for a broken key. */
function foreignCallerIn(pattern: string): string | undefined {
  const name = parseForeignName(pattern);
  if (name !== undefined) return `${name.service}@${name.cluster}`;
  return /^ed25519:/i.test(pattern) ? formatPublicKey(parsePublicKey(pattern)) : undefined;
}

/**
 * Whether the list admits `service`. An empty list admits nobody. A service of another cluster (NAME@KEY) needs a
 * pattern with its key, or "*@*".
 */
export function isAllowed(list: AccessList, service: string): boolean {
  return list.admitsAnyone || isNamed(list, service);
}

/** Like `isAllowed`, without "*@*". */
export function isNamed({ names, prefixes, foreignCallers }: AccessList, service: string): boolean {
  const [, clusterKey] = service.split("@");
  if (clusterKey !== undefined) return foreignCallers.has(service) || foreignCallers.has(clusterKey);
  return names.has(service) || prefixes.some((prefix) => service.startsWith(prefix));
}

/** Whether a pattern is "*", or the valid start of a service name followed by "*". */
function isPrefixPattern(pattern: string): boolean {
  return pattern === "*" || (pattern.endsWith("*") && isServiceName(`${pattern.slice(0, -1)}a`));
}

function unusable(why: string): CellError {
  return new CellError("INVALID_ARGUMENT", `reading an access list: ${why}`);
}
