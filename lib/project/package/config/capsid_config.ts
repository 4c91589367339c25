import { didYouMean, MIB, parsePercentage, parseSizeBytes } from "../../../base/mod.ts";
import {
  CAPSID_DEFAULTS,
  type CapsidSettings,
  localPathProblem,
  NETWORK_CHOICES,
  SANDBOX_CHOICES,
  writtenPathProblem,
} from "../../../host/sandbox/mod.ts";
import { type ConfigReader, show } from "./config_reader.ts";

const EXAMPLES = {
  sandbox: '"auto"',
  network: '"all"',
  read: '["/srv/photos"]',
  write: '["/srv/photos"]',
  memory: '"256MB"',
  cpu: '"50%"',
  processes: "64",
} as const;
/** The keys of `[cell.capsid]`. */
export const CAPSID_KEYS: readonly string[] = Object.keys(EXAMPLES);
/** An idle worker needs about this much with the pages of the runtime that it touches. */
const MEMORY_BYTES_MIN = 32 * MIB;
/** The kernel grants no less than 1 ms in each 100 ms. */
const CPU_SHARE_MIN = 0.01;
const CPU_SHARE_MAX = 1024;
/** Linux has no more pids. */
const PROCESSES_MAX = 2 ** 22;
/** Each path is a mount, which costs every start some time. */
const PATHS_MAX = 100;

/** Reads `[cell.capsid]`. Throws what `reader.refused` makes. The paths need not exist: another machine may run the service. */
export function readCapsid(reader: ConfigReader, value: unknown): CapsidSettings {
  const table = reader.table("cell.capsid", value);
  reader.refuseUnknown(
    "cell.capsid",
    table,
    CAPSID_KEYS,
    (key) =>
      `${didYouMean(key, CAPSID_KEYS) || ` The keys are ${CAPSID_KEYS.join(", ")}.`} Write for example ${
        exampleNear(key)
      }`,
  );
  const field = <Value>(
    key: keyof typeof EXAMPLES,
    read: (value: unknown) => Value | undefined,
    expected: string,
  ) => {
    const found = table[key] === undefined ? undefined : read(table[key]);
    if (found !== undefined || table[key] === undefined) return found;
    const why = `expected ${expected}, found ${show(table[key])}. Write for example ${key} = ${EXAMPLES[key]}`;
    throw reader.refused(key, `[cell.capsid] ${key}: ${why}`);
  };
  const paths = (key: "read" | "write") => field(key, pathsOf, `a list of at most ${PATHS_MAX} paths in quotes`) ?? [];
  const least = `at least ${MEMORY_BYTES_MIN / MIB}MB, which an idle worker needs`;
  const memoryBytes = field("memory", memoryOf, `a size in quotes of ${least}`);
  const cpuShare = field("cpu", cpuOf, 'a share of one core in quotes, at least "1%"');
  const processes = field("processes", countOf, `a whole number from 1 to ${PROCESSES_MAX}`);
  const settings: CapsidSettings = {
    sandbox: field("sandbox", oneOf(SANDBOX_CHOICES), listed(SANDBOX_CHOICES)) ?? CAPSID_DEFAULTS.sandbox,
    network: field("network", oneOf(NETWORK_CHOICES), listed(NETWORK_CHOICES)) ?? CAPSID_DEFAULTS.network,
    read: paths("read"),
    write: paths("write"),
    limits: {
      ...memoryBytes !== undefined && { memoryBytes },
      ...cpuShare !== undefined && { cpuShare },
      ...processes !== undefined && { processes },
    },
  };
  const problem = writtenPathProblem(settings);
  if (problem !== undefined) throw reader.refused(problem.key, problem.message);
  assertNetworkFits(reader, settings);
  return settings;
}

/** Throws what `reader.refused` makes for a path that is missing on this machine, or that would open its cell home. */
export function assertPathsHere(reader: ConfigReader, settings: CapsidSettings): void {
  const problem = localPathProblem(settings);
  if (problem !== undefined) throw reader.refused(problem.key, problem.message);
}

function assertNetworkFits(reader: ConfigReader, { sandbox, network }: CapsidSettings): void {
  if (network === "all" || (sandbox !== "off" && (sandbox !== "landlock" || network === "cluster"))) return;
  throw reader.refused(
    "network",
    `[cell.capsid] network: "${network}" cannot be kept with sandbox = "${sandbox}". Write for example sandbox = "bubblewrap"`,
  );
}

function oneOf<Word extends string>(words: readonly Word[]): (value: unknown) => Word | undefined {
  return (value) => words.find((word) => typeof value === "string" && word === value.trim().toLowerCase());
}

/** A line with the key that an unknown one may stand for. */
function exampleNear(unknown: string): string {
  const guess = didYouMean(unknown, CAPSID_KEYS);
  const key = (CAPSID_KEYS.find((known) => guess.includes(known)) ?? "memory") as keyof typeof EXAMPLES;
  return `${key} = ${EXAMPLES[key]}`;
}

function listed(words: readonly string[]): string {
  return `one of ${words.map((word) => `"${word}"`).join(", ")}`;
}

/** A single path counts as a list of one. */
function pathsOf(value: unknown): string[] | undefined {
  const list: unknown[] = Array.isArray(value) ? value : [value];
  const isList = list.length <= PATHS_MAX && list.every((path) => typeof path === "string" && !path.includes("\0"));
  return isList ? list as string[] : undefined;
}

function memoryOf(value: unknown): number | undefined {
  return within(
    typeof value === "string" ? parseSizeBytes(value) : undefined,
    MEMORY_BYTES_MIN,
    Number.MAX_SAFE_INTEGER,
  );
}

/** A bare number is refused: 50 could mean half a core or fifty. */
function cpuOf(value: unknown): number | undefined {
  const share = typeof value === "string" && value.includes("%") ? parsePercentage(value) : undefined;
  return within(share, CPU_SHARE_MIN, CPU_SHARE_MAX);
}

function countOf(value: unknown): number | undefined {
  const count = typeof value === "string" && /^\d+$/.test(value) ? Number(value) : value;
  return within(Number.isInteger(count) ? count as number : undefined, 1, PROCESSES_MAX);
}

function within(value: number | undefined, min: number, max: number): number | undefined {
  return value !== undefined && value >= min && value <= max ? value : undefined;
}
