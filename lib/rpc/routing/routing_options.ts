import { CellError, type Code, CODES, didYouMean, MINUTE } from "../../base/mod.ts";
import { PRIORITIES, type Priority } from "../../net/wire/mod.ts";
import { STRATEGIES, type StrategyName, SUBSET_MAX } from "./core/mod.ts";

/** The maximum number of attempts of a call that instances fail or refuse. */
export const ATTEMPTS_MAX = 3;
const INJECTED_DELAY_MS_MAX = 10 * MINUTE;
const KEY_LENGTH_MAX = 200;

/**
 * How calls to a service are routed. The service sets the defaults for all its callers, and a caller can override them.
 */
export interface RoutingOptions {
  /** The load-balancing strategy. @default "adaptive" */
  strategy?: StrategyName;
  /** For "consistent-hash": the parameter or field that is a call's key, such as "user.id". @default the first argument */
  key?: string;
  /** The maximum number of attempts per call, from 1 (no retries) to 3. @default 3 */
  attempts?: number;
  /** Whether a slow call of an idempotent method is also sent to a second instance. @default true */
  hedge?: boolean;
  /** The priority of calls that inherit none from a parent call. @default "medium" */
  priority?: Priority;
  /** How many instances one caller connects to. @default 16; 256 for round-robin, random and weighted */
  subset?: number;
  /** For tests of callers: calls wait this long before they are sent. @default 0 */
  injectDelayMs?: number;
  /** The fraction of calls that get the injected delay, from 0 to 1. @default 1 */
  injectDelayShare?: number;
  /** For tests of callers: calls fail with this code and are not sent. */
  injectError?: Code;
  /** The fraction of calls that get the injected error, from 0 to 1. @default 1 */
  injectErrorShare?: number;
}

/** The effective routing options of one client, with the defaults filled in. */
export type RoutingPolicy = RoutingOptions & typeof DEFAULTS;

/** The default routing options. */
export const DEFAULTS: Required<Omit<RoutingOptions, "key" | "priority" | "subset" | "injectError">> = {
  strategy: "adaptive",
  attempts: ATTEMPTS_MAX,
  hedge: true,
  injectDelayMs: 0,
  injectDelayShare: 1,
  injectErrorShare: 1,
};

interface Rule {
  /** Describes the valid values. It follows "expected " in errors. */
  readonly expected: string;
  readonly names?: readonly string[];
  holds(value: unknown): boolean;
}

const SHARE = between(0, 1, "a share from 0 to 1");
/** The validation rule of each routing option. */
export const ROUTING_RULES: { readonly [Name in keyof Required<RoutingOptions>]: Rule } = {
  strategy: oneOf(Object.keys(STRATEGIES)),
  key: {
    expected: 'the name of a parameter or a field, such as "user.id"',
    holds: (value) =>
      typeof value === "string" && value.length <= KEY_LENGTH_MAX && /^[^.\s]+(\.[^.\s]+)*$/.test(value),
  },
  attempts: wholeUpTo(ATTEMPTS_MAX),
  hedge: { expected: "true or false", holds: (value) => typeof value === "boolean" },
  priority: oneOf(PRIORITIES),
  subset: wholeUpTo(SUBSET_MAX),
  injectDelayMs: between(0, INJECTED_DELAY_MS_MAX, "a duration of at most 10 minutes"),
  injectDelayShare: SHARE,
  injectError: oneOf(CODES),
  injectErrorShare: SHARE,
};

/** Validates an option's value. Returns "expected ..., found ...", or undefined if it is valid. */
export function routingProblem(name: keyof RoutingOptions, value: unknown): string | undefined {
  const { expected, names = [], holds } = ROUTING_RULES[name];
  if (value === undefined || holds(value)) return undefined;
  if (typeof value !== "string") {
    return `expected ${expected}, found ${typeof value === "object" ? "an object" : String(value)}`;
  }
  const near = didYouMean(value, names);
  return `expected ${expected}, found ${JSON.stringify(value.slice(0, KEY_LENGTH_MAX))}${near && `.${near}`}`;
}

/**
 * Validates a caller's routing options, and drops undefined ones. Throws INVALID_ARGUMENT for an unknown or invalid
 * option.
 */
export function checkedRouting(given: RoutingOptions): RoutingOptions {
  if (typeof given !== "object" || given === null) {
    throw new CellError("INVALID_ARGUMENT", `the option routing: expected an object, found ${String(given)}`);
  }
  for (const [name, value] of Object.entries(given)) {
    const problem = isOption(name)
      ? routingProblem(name, value)
      : `there is no such option.${didYouMean(name, Object.keys(ROUTING_RULES))}`;
    if (problem !== undefined) throw new CellError("INVALID_ARGUMENT", `the option routing.${name}: ${problem}`);
  }
  return usableRouting(given);
}

/** Returns the routing options that an instance has sent, without unknown or invalid ones. */
export function usableRouting(sent: unknown): RoutingOptions {
  if (typeof sent !== "object" || sent === null) return {};
  return Object.fromEntries(
    Object.entries(sent).filter(([name, value]) => isOption(name) && ROUTING_RULES[name].holds(value)),
  );
}

function isOption(name: string): name is keyof RoutingOptions {
  return Object.hasOwn(ROUTING_RULES, name);
}

function oneOf(names: readonly string[]): Rule {
  return { expected: `one of ${names.join(", ")}`, names, holds: (value) => names.some((name) => name === value) };
}

function between(min: number, max: number, expected: string): Rule {
  return { expected, holds: (value) => typeof value === "number" && value >= min && value <= max };
}

function wholeUpTo(max: number): Rule {
  const { expected, holds } = between(1, max, `a whole number from 1 to ${max}`);
  return { expected, holds: (value) => holds(value) && Number.isInteger(value) };
}
