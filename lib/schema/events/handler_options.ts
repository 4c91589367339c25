import { didYouMean, jsonText, parseSizeBytes } from "../../base/mod.ts";
import { CRON_EVENT, EVENT_NAME, type Handling, type Level, LEVELS, RETRIES } from "./service_events.ts";

/** The options of `method(options, fn)`, as users write them. `sdk/cell.d.ts` describes each. */
export interface WrittenOptions {
  idempotent?: boolean;
  pure?: boolean;
  timeoutMs?: number;
  maxConcurrency?: number;
  on?: string;
  cron?: string;
  timeZone?: string;
  shardBy?: string;
  workflow?: boolean;
  only?: readonly (string | number | bigint)[];
  ranges?: readonly number[];
  order?: "key" | "none";
  needs?: { cpu?: number | Level; memory?: number | string };
  priority?: Level;
  expectedMs?: number;
  retries?: number;
}

/** Describes an invalid option. */
export interface OptionProblem {
  option: string;
  message: string;
  /** How the option is written correctly. */
  example: string;
}

/** The rule of `EVENT_NAME`, for error messages. */
export const EVENT_NAME_RULE = "a name of 1 to 128 letters, digits, dots, hyphens and underscores, a letter first";
/** The maximum number of entries of `only` and `ranges`, which are sent to every node. */
export const LIST_LENGTH_MAX = 1024;
/** The maximum number of retries. At five minutes each, they take half a week. */
export const RETRIES_MAX = 1000;
/** The cores that the words of `needs.cpu` stand for. */
const CORES: { readonly [level in Level]: number } = { low: 0.1, medium: 0.5, high: 1, critical: 2 };

/** Other tools' names for options, which are too far from ours to pass for misspellings. */
const OTHER_NAMES = [[/retr[yi]|attempts/i, "retries"], [/^timeout/i, "timeoutMs"], [/^schedule$/i, "cron"], [
  /^tz$/i,
  "timeZone",
]] as const;

interface Rule {
  /** The text that follows "expected " in an error. */
  expected: string;
  example: string;
  /** The other options that must be set for this option to have an effect. */
  needs?: readonly ("on" | "shardBy" | "cron")[];
  holds(value: unknown): boolean;
}

const isPositive = (value: unknown): boolean => typeof value === "number" && value > 0 && Number.isFinite(value);
const isLevel = (value: unknown): boolean => LEVELS.includes(value as Level);
const isList = (value: unknown): value is unknown[] =>
  Array.isArray(value) && value.length >= 1 && value.length <= LIST_LENGTH_MAX;
const isText = (value: unknown): boolean => typeof value === "string" && value.length <= 256;
const MILLISECONDS = "a number of milliseconds greater than 0";
const LEVEL_WORDS = '"low", "medium", "high" or "critical"';

const RULES: { readonly [Name in keyof Required<WrittenOptions>]: Rule } = {
  idempotent: { expected: "true or false", example: "true", holds: (value) => typeof value === "boolean" },
  pure: { expected: "true or false", example: "true", holds: (value) => typeof value === "boolean" },
  timeoutMs: { expected: MILLISECONDS, example: "15_000", holds: isPositive },
  maxConcurrency: {
    expected: "a whole number of at least 1, or Infinity",
    example: "4",
    holds: (value) => typeof value === "number" && value >= 1 && (Number.isInteger(value) || value === Infinity),
  },
  on: {
    expected: EVENT_NAME_RULE,
    example: '"order-placed"',
    holds: (value) => typeof value === "string" && EVENT_NAME.test(value),
  },
  cron: { expected: "a cron expression", example: '"0 3 * * *"', holds: isText },
  timeZone: { expected: "the name of a time zone", example: '"Europe/Berlin"', needs: ["cron"], holds: isText },
  shardBy: {
    expected: "the name of a parameter or a field",
    example: '"customerId"',
    holds: (value) => typeof value === "string" && value.length <= 256 && !value.split(".").includes(""),
  },
  workflow: { expected: "true or false", example: "true", holds: (value) => typeof value === "boolean" },
  only: {
    expected: `a list of 1 to ${LIST_LENGTH_MAX} texts or numbers`,
    example: '["eu", "us"]',
    needs: ["shardBy", "on"],
    holds: (value) => isList(value) && value.every((item) => ["string", "number", "bigint"].includes(typeof item)),
  },
  ranges: {
    expected: `a list of 1 to ${LIST_LENGTH_MAX} ascending numbers`,
    example: "[100_000, 1_000_000]",
    needs: ["shardBy", "on"],
    holds: (value) =>
      isList(value) &&
      value.every((bound, at) => Number.isFinite(bound) && (at === 0 || Number(bound) > Number(value[at - 1]))),
  },
  order: {
    expected: '"key" or "none"',
    example: '"none"',
    needs: ["on"],
    holds: (value) => value === "key" || value === "none",
  },
  needs: {
    expected: "an object with cpu, memory or both",
    example: '{ cpu: 0.5, memory: "256MB" }',
    needs: ["on"],
    holds: (value) => typeof value === "object" && value !== null && !Array.isArray(value),
  },
  priority: { expected: LEVEL_WORDS, example: '"high"', needs: ["on"], holds: isLevel },
  expectedMs: { expected: MILLISECONDS, example: "200", needs: ["on"], holds: isPositive },
  retries: {
    expected: `a whole number from 0 to ${RETRIES_MAX}`,
    example: "5",
    needs: ["on"],
    holds: (value) => Number.isInteger(value) && (value as number) >= 0 && (value as number) <= RETRIES_MAX,
  },
};

const NEEDS: { readonly [name: string]: Pick<Rule, "expected" | "holds"> } = {
  cpu: {
    expected: `a number of cores greater than 0, or ${LEVEL_WORDS}`,
    holds: (value) => isPositive(value) || isLevel(value),
  },
  memory: {
    expected: "a size with its unit, or a number of bytes",
    holds: (value) => typeof value === "string" ? isPositive(parseSizeBytes(value)) : isPositive(value),
  },
};

/** Returns an example of an option, such as `shardBy: "customerId"`. */
export function optionExample(option: keyof WrittenOptions): string {
  return `${option}: ${RULES[option].example}`;
}

/** Whether a deploy has to know an option before any code runs, as it does for handlers, keys and workflows. */
export function isReadFromSource(option: string): boolean {
  return ["on", "cron", "shardBy", "workflow"].includes(option) ||
    (Object.hasOwn(RULES, option) && RULES[option as keyof WrittenOptions].needs !== undefined);
}

/** The options that are unknown or out of their bounds. */
export function optionProblems(options: object): OptionProblem[] {
  return Object.entries(options).flatMap(([option, value]): OptionProblem[] => {
    if (!Object.hasOwn(RULES, option)) {
      const meant = OTHER_NAMES.find(([pattern]) => pattern.test(option))?.[1];
      const hint = meant === undefined ? didYouMean(option, Object.keys(RULES)) : ` Did you mean ${meant}?`;
      const message = `there is no option ${option}.${hint}`;
      return [{ option, message, example: '{ on: "order-placed", shardBy: "customerId", timeoutMs: 15_000 }' }];
    }
    if (value === undefined) return [];
    const name = option as keyof WrittenOptions;
    const { expected, holds } = RULES[name];
    const example = optionExample(name);
    if (!holds(value)) return [{ option, message: `${option}: expected ${expected}, found ${shown(value)}`, example }];
    return name === "needs" ? needsMessages(value as object).map((message) => ({ option, message, example })) : [];
  });
}

/**
 * Returns the options that conflict, or lack an option that they depend on. Pass all of a method's options, including
 * its decorators'.
 */
export function combinationProblems(options: WrittenOptions): OptionProblem[] {
  const { cron, on = CRON_EVENT, shardBy, workflow } = options;
  if (cron !== undefined && (on !== CRON_EVENT || shardBy !== undefined)) {
    const message = "a method with cron handles no events, so it has neither on nor shardBy";
    return [{ option: "cron", message, example: optionExample("cron") }];
  }
  if (workflow && (shardBy ?? options.on ?? cron) === undefined) {
    const message = "a workflow needs a key for its runs, so name a parameter in shardBy";
    return [{ option: "workflow", message, example: 'shardBy: "id", workflow: true' }];
  }
  if (workflow && "maxConcurrency" in options) {
    const message = "maxConcurrency cannot limit a workflow's runs. Let a step call a method that has the option";
    return [{ option: "maxConcurrency", message, example: 'shardBy: "id", workflow: true' }];
  }
  return (Object.keys(RULES) as (keyof WrittenOptions)[]).flatMap((option) => {
    const needs = RULES[option].needs?.find((other) => options[other] === undefined);
    if (options[option] === undefined || needs === undefined) return [];
    if (needs === "on" && (cron !== undefined || (workflow && option === "retries"))) return [];
    const example = `${optionExample(needs)}, ${optionExample(option)}`;
    return [{ option, message: `${option} means nothing without the option ${needs}`, example }];
  });
}

function needsMessages(needs: object): string[] {
  return Object.entries(needs).flatMap(([name, value]) => {
    if (!Object.hasOwn(NEEDS, name)) return [`needs has no field ${name}.${didYouMean(name, Object.keys(NEEDS))}`];
    const { expected, holds } = NEEDS[name]!;
    return value === undefined || holds(value) ? [] : [`needs.${name}: expected ${expected}, found ${shown(value)}`];
  });
}

function shown(value: unknown): string {
  if (Array.isArray(value)) return `[${value.slice(0, 5).map(shown).join(", ")}${value.length > 5 ? ", ..." : ""}]`;
  if (typeof value === "string") return jsonText(value.slice(0, 200));
  return typeof value === "object" && value !== null ? "an object" : String(value);
}

/**
 * Converts a handler's options, as the user wrote them, to the normalized form stored in the package's manifest. They
 * must have no `optionProblems`.
 */
export function handlingOf(options: WrittenOptions & { on: string }): Handling {
  const { on, cron, timeZone, shardBy, only, ranges, expectedMs, timeoutMs, maxConcurrency = Infinity } = options;
  const { cpu, memory } = options.needs ?? {};
  const needs = {
    ...(cpu !== undefined && { cpu: typeof cpu === "string" ? CORES[cpu] : cpu }),
    ...(memory !== undefined && { memoryBytes: typeof memory === "string" ? parseSizeBytes(memory)! : memory }),
  };
  return {
    on,
    ...(cron !== undefined && { cron }),
    ...(timeZone !== undefined && { timeZone }),
    ...(shardBy !== undefined && { shardBy }),
    ...(only !== undefined && { only: [...new Set(only.map(String))] }),
    ...(ranges !== undefined && { ranges: [...ranges] }),
    order: options.order ?? "key",
    ...(Object.keys(needs).length > 0 && { needs }),
    priority: options.priority ?? "medium",
    ...(expectedMs !== undefined && { expectedMs }),
    ...(timeoutMs !== undefined && { timeoutMs }),
    retries: options.retries ?? RETRIES,
    ...(maxConcurrency !== Infinity && { maxConcurrency }),
  };
}
