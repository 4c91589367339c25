import { Option } from "@commander-js/extra-typings";
import { parseCount } from "../../options/parse_count.ts";
import { parseDuration } from "../../options/duration.ts";
import { EXIT } from "../../cli/exit_code.ts";
import { OutcomeError } from "../../cli/negative_outcome_error.ts";
import { UsageError } from "../../cli/usage_error.ts";

/** How new an answer has to be. */
export function consistencyOption() {
  return new Option("--consistency <level>", "stale: what the nearest member has, at once")
    .choices(["linearizable", "stale"] as const);
}

/** For how long a command may try. */
export function timeoutOption() {
  return new Option("-t, --timeout <duration>", "give up when the store is silent for so long (default: 10s)")
    .argParser(parseDuration);
}

/** A revision of the store, as answers and `--json` show it. */
export function parseRevision(text: string): number {
  return parseCount(text, 0, Number.MAX_SAFE_INTEGER);
}

/** What to throw when a condition did not hold. */
export function conditionFailed(message: string): OutcomeError {
  return new OutcomeError(message, EXIT.conditionFailed);
}

/** What to throw for a key that does not exist. */
export function noKey(key: string): OutcomeError {
  return new OutcomeError(`there is no key "${key}"`, EXIT.noKey);
}

/** The name of a key or lock: an empty one is mostly a variable of the shell that was not set. */
export function parseName(name: string): string {
  if (name !== "") return name;
  throw new UsageError("expected a name, found an empty word");
}
