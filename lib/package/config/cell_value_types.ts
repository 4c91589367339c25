import {
  formatPublicKey,
  namesInTemplate,
  orThrow,
  parseDurationMs,
  publicKeyIn,
  SECOND,
  templateValue,
  TIMER_MS_MAX,
  toCellError,
  withOwnAddress,
} from "../../base/mod.ts";
import { assertUserServiceName, INSTANCES_MAX } from "../../host/home/mod.ts";
import {
  between,
  EntryError,
  fromText,
  isTable,
  isZero,
  numberIn,
  refined,
  showValue,
  text,
  type TomlTable,
  type ValueType,
  wholeNumber,
} from "../../host/toml/mod.ts";
import { ROUTING_RULES, type RoutingOptions } from "../../rpc/routing/mod.ts";
import { parseAccessList } from "../../service/mod.ts";
import { RULES, type ScalingRules } from "../../service/scaling_rules/mod.ts";
import { checkEnvironment } from "../environment/mod.ts";

const KEEP_MODES = ["every-node", "exactly-one"] as const;

/** The value type for the name of a user's service. */
export const SERVICE_NAME: ValueType<string> = refined(
  text("a name in quotes"),
  (name) => (assertUserServiceName(name), name),
);

/** An author's key as "ed25519:" and 64 hexadecimal digits in lower case. */
export const AUTHOR_KEY: ValueType<string> = {
  expected: 'the author\'s key, "ed25519:" and 64 hexadecimal digits',
  read: fromText((written) => {
    const key = publicKeyIn(written);
    return key && formatPublicKey(key);
  }),
};

/** A list of service names and name prefixes. */
export const ACCESS_LIST: ValueType<string[]> = {
  expected: 'a list of names in quotes such as ["trader", "ops-*"]',
  read(value) {
    if (!Array.isArray(value) || value.some((name) => typeof name !== "string")) return undefined;
    parseAccessList(value);
    return value;
  },
};

/** The value type for a table of environment variables. `templateIn` tells which values are templates. */
export const ENVIRONMENT: ValueType<Record<string, string>> = {
  expected: 'a table such as { CURRENCY = "EUR" }',
  read(value) {
    if (!isTable(value)) return undefined;
    const variables = readEntries(value, (name, found) => {
      const text = withOwnAddress(variableValue(name, found));
      checkEnvironment({ [name]: text }, "setting it");
      return [name, text];
    });
    checkEnvironment(variables, "setting them");
    return variables;
  },
};

/** Reads a text or a template. Throws RangeError for any other value, and for a malformed template. */
function variableValue(name: string, found: unknown): string {
  if (typeof found === "string") return found;
  if (isTable(found) && typeof found["template"] === "string" && Object.keys(found).length === 1) {
    namesInTemplate(found["template"]);
    return templateValue(found["template"]);
  }
  const advice = isTable(found)
    ? `A template is written as ${name} = { template = "\${NAME}" }`
    : `Write it in quotes: ${name} = "${String(found)}"`;
  throw new RangeError(`expected text, found ${showValue(found)}. ${advice}`);
}

/** The value type of `keep`: a number of replicas, or one of `KEEP_MODES`. */
export const KEEP: ValueType<number | (typeof KEEP_MODES)[number]> = {
  expected: `a number from 1 to ${INSTANCES_MAX}, ${KEEP_MODES.join(" or ")}`,
  names: KEEP_MODES,
  read(value) {
    if (numberIn(value) === 0) {
      throw new RangeError(`expected ${this.expected}, found 0. To run none for now: cell stop SERVICE`);
    }
    const word = fromText((word) => word.trim().toLowerCase().replace(/[-_ ]/, ""))(value);
    return KEEP_MODES.find((mode) => mode.replace("-", "") === word) ?? wholeNumber(1, INSTANCES_MAX).read(value);
  },
};

/**
 * The value type of `replace_after`: milliseconds, or Infinity for "never". Less than a second would replace a node
 * that is only restarting its agent.
 */
export const REPLACE_AFTER: ValueType<number> = {
  expected: 'a duration from "1s" to "24d" such as "30s", or "never"',
  read: fromText((text) => {
    const waitMs = text.trim().toLowerCase() === "never"
      ? Infinity
      : between(SECOND, TIMER_MS_MAX, "", fromText(parseDurationMs)).read(text);
    return waitMs && Math.round(waitMs);
  }),
};

/** Parses a duration into milliseconds. Any value but 0 needs a unit. */
export function durationOrZero(value: unknown): number | undefined {
  return isZero(value) ? 0 : parseDurationMs(String(value));
}

/**
 * Returns the value type of a scaling rule. `read` parses the value, which must be within the bounds that the agent
 * checks too.
 */
export function scalingRule<Name extends keyof ScalingRules>(
  name: Name,
  read: (value: unknown) => ScalingRules[Name],
): ValueType<NonNullable<ScalingRules[Name]>> {
  const { expected, isValid } = RULES[name];
  return refined({ expected, read }, (value) => isValid(value as never) ? value! : undefined);
}

/**
 * Returns the value type of a routing option. `readText` parses strings, and the value must be within the same bounds
 * as a caller's options.
 */
export function routingOption<Name extends keyof RoutingOptions>(
  name: Name,
  readText: (text: string) => unknown,
): ValueType<NonNullable<RoutingOptions[Name]>> {
  const { expected, names = [], holds } = ROUTING_RULES[name];
  return {
    expected,
    names,
    read: (value) => [typeof value === "string" ? readText(value) : value].find(holds) as never,
  };
}

/** Reads each entry of a table. A failure is reported at the name of its entry. */
export function readEntries<T>(
  table: TomlTable,
  read: (name: string, value: unknown) => [string, T],
): Record<string, T> {
  const entries = Object.entries(table).map(([name, value]) =>
    orThrow(() => read(name, value), (error) => new EntryError(name, toCellError(error).message))
  );
  return Object.fromEntries(entries);
}
