import { Option } from "@commander-js/extra-typings";
import { OutcomeError, UsageError } from "../../../lib/base/mod.ts";
import { EXIT } from "../../command/exit_code.ts";
import { countWithin } from "../../options/parse_count.ts";
import { parseDuration } from "../../options/duration.ts";

/** Creates the `--consistency` option, which chooses between linearizable and stale reads. */
export function consistencyOption() {
  return new Option("--consistency <level>", "stale: what the nearest member has, at once")
    .choices(["linearizable", "stale"] as const);
}

/** Creates the `--timeout` option of the store's commands. */
export function timeoutOption() {
  return new Option("-t, --timeout <duration>", "give up when the store is silent for so long (default: 10s)")
    .argParser(parseDuration);
}

/** Parses a revision number of the store. */
export const parseRevision = countWithin(0, Number.MAX_SAFE_INTEGER);

/** Returns the error for a condition that did not hold. */
export function conditionFailed(message: string): OutcomeError {
  return new OutcomeError(message, EXIT.conditionFailed);
}

/** Returns the error for a key that does not exist. */
export function noKey(key: string): OutcomeError {
  return new OutcomeError(`there is no key "${key}"`, EXIT.noKey);
}

/** Parses the name of a key or lock. Rejects an empty name, which usually comes from an unset shell variable. */
export function parseName(name: string): string {
  if (name !== "") return name;
  throw new UsageError("expected a name, found an empty word");
}
