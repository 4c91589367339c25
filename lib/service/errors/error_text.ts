import { orElse } from "../../base/mod.ts";
import { userFrames, withoutPackagePath } from "./user_stack_frames.ts";

/** The maximum depth of causes shown. */
const CAUSES_MAX = 4;
/** The maximum number of errors shown for an `AggregateError`, such as that of `Promise.any`. */
const ERRORS_MAX = 10;
/** The properties that have their own formatting. */
const SHOWN = ["name", "message", "stack", "cause"];

/**
 * Formats an error for a log: its name and message, the user's stack frames, its other properties, and its causes. The
 * runtime's format would show a line of the generated bundle and all internal frames. Throws if reading the error
 * throws.
 */
export function errorText(error: Error, causes = CAUSES_MAX): string {
  const { name, message } = error;
  const head = message === "" ? String(name) : `${name}: ${message}`;
  return [withoutPackagePath(head), ...errorDetails(error, causes)].join("\n");
}

/** Returns the lines of `errorText` after the first, omitting the properties in `told`. */
export function errorDetails(error: Error, causes = CAUSES_MAX, told: readonly string[] = []): string[] {
  const lines = userFrames(error);
  for (const [key, value] of Object.entries(error)) {
    if (![...SHOWN, ...told].includes(key) && value !== undefined) lines.push(`  ${key}: ${Bun.inspect(value)}`);
  }
  if (causes === 0) return lines;
  const { cause } = error;
  if (cause !== undefined && cause !== null) lines.push(`caused by ${textOf(cause, causes - 1)}`);
  const errors: unknown = error instanceof AggregateError ? error.errors : undefined;
  if (!Array.isArray(errors)) return lines;
  // Show only one level of causes for each, since deeper nesting would flood the log.
  for (const one of errors.slice(0, ERRORS_MAX)) lines.push(`caused by ${textOf(one, Math.min(causes - 1, 1))}`);
  if (errors.length > ERRORS_MAX) lines.push(`and by ${errors.length - ERRORS_MAX} more`);
  return lines;
}

/** Formats any thrown value for a log. Never throws. */
export function thrownText(thrown: unknown): string {
  return orElse(() => textOf(thrown, CAUSES_MAX), "something that cannot be shown");
}

function textOf(thrown: unknown, causes: number): string {
  return thrown instanceof Error ? errorText(thrown, causes) : Bun.inspect(thrown);
}
