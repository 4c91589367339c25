import { CellError, MINUTE, optionError, parseDurationMs } from "../../base/mod.ts";
import { DATACENTER } from "./service_listing.ts";

/** The default wait of a blocking query, as in Consul. */
export const WAIT_MS_DEFAULT = 5 * MINUTE;
/** The maximum wait of a blocking query, as in Consul. */
export const WAIT_MS_MAX = 10 * MINUTE;
/** The maximum number of tags, and of node metadata pairs, in a query. */
const CONDITIONS_MAX = 64;
/** Parameters that are rejected, with advice. Ignoring them would return other data than the client asked for. */
const UNSUPPORTED = {
  "filter": "Use tag, node-meta or passing.",
  "peer": "There are no peered clusters.",
  "sameness-group": "There are no sameness groups.",
};

/** The parameters that decide the content of an answer. */
export interface Selection {
  readonly isPassingOnly: boolean;
  /** The tags that an entry must all have, in lower case. */
  readonly tags: readonly string[];
  /** The metadata pairs that a node must all have. */
  readonly nodeMeta: readonly (readonly [key: string, value: string])[];
}

/** The parameters of a request to the Consul-compatible API. */
export interface ConsulQuery {
  readonly selection: Selection;
  /** The index of the answer that the client has; 0 for none. */
  readonly index: number;
  readonly waitMs: number;
  readonly isPretty: boolean;
}

/** Reads the parameters. `stale`, `consistent`, `cached` and `near` change nothing. Throws INVALID_ARGUMENT. */
export function readConsulQuery(parameters: URLSearchParams): ConsulQuery {
  const given = (name: string): string[] => parameters.getAll(name).filter((value) => value !== "");
  for (const [name, advice] of Object.entries(UNSUPPORTED)) {
    if (given(name).length > 0) throw new CellError("INVALID_ARGUMENT", `${name} is not supported. ${advice}`);
  }
  for (const [name, only] of [["dc", DATACENTER], ["ns", "default"], ["partition", "default"]] as const) {
    const other = given(name).find((value) => value.toLowerCase() !== only && !(name === "ns" && value === "*"));
    if (other !== undefined) throw wrong(name, `${only}, the only one`, other);
  }
  const conditions = (name: string): string[] => {
    const values = [...new Set(given(name))].sort();
    if (values.length > CONDITIONS_MAX) throw wrong(name, `at most ${CONDITIONS_MAX}`, String(values.length));
    return values;
  };
  const [index = "0"] = given("index");
  if (!/^\d{1,20}$/.test(index)) throw wrong("index", "the number in X-Consul-Index", index);
  return {
    selection: {
      isPassingOnly: isSet(parameters, "passing"),
      tags: conditions("tag").map((tag) => tag.toLowerCase()),
      nodeMeta: conditions("node-meta").map((pair) => [pair.split(":", 1)[0]!, pair.replace(/^[^:]*:?/, "")]),
    },
    index: Number(index),
    waitMs: readWait(given("wait")[0] ?? "0"),
    isPretty: parameters.has("pretty"),
  };
}

/** A flag without a value is true. */
function isSet(parameters: URLSearchParams, name: string): boolean {
  const value = parameters.get(name) ?? "false";
  if (/^(?:|1|t|true)$/i.test(value)) return true;
  if (/^(?:0|f|false)$/i.test(value)) return false;
  throw wrong(name, "true or false", value);
}

/** Parses a Go duration such as `120000ms` or `5m0s`. Zero means the default. */
function readWait(text: string): number {
  const ms = /^0+(?:\.0+)?(?:ms|s|m|h)?$/.test(text) ? WAIT_MS_DEFAULT : parseDurationMs(text);
  if (ms === undefined) throw wrong("wait", "a duration with its unit, such as 30s or 5m", text);
  return Math.min(ms, WAIT_MS_MAX);
}

function wrong(name: string, expected: string, found: string): CellError {
  return optionError(name, expected, JSON.stringify(found.slice(0, 80)));
}
