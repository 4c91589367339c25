import { userFrames, withoutPackagePath } from "./user_stack_frames.ts";

/** Causes of causes that are shown. */
const CAUSES_MAX = 4;
/** Errors that are shown of one that stands for several, as that of `Promise.any`. */
const ERRORS_MAX = 10;
/** What the text shows in its own way. */
const SHOWN = ["name", "message", "stack", "cause"];

/**
 * An error for a log: its name and message, the user's own frames, what else it carries, and its causes. The runtime's own
 * form shows a line of the bundle, which nobody wrote, and the frames of everything that led to the call. Throws what
 * looking at the error throws.
 */
export function errorText(error: Error, causes = CAUSES_MAX): string {
  const { name, message } = error;
  const head = message === "" ? String(name) : `${name}: ${message}`;
  return [withoutPackagePath(head), ...errorDetails(error, causes)].join("\n");
}

/** The lines of `errorText` behind the first one, without the fields that are `told` already. */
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
  // Their causes are shown, and no more: errors of errors of errors would fill the log.
  for (const one of errors.slice(0, ERRORS_MAX)) lines.push(`caused by ${textOf(one, Math.min(causes - 1, 1))}`);
  if (errors.length > ERRORS_MAX) lines.push(`and by ${errors.length - ERRORS_MAX} more`);
  return lines;
}

/** Anything that was thrown, for a log. Never throws. */
export function thrownText(thrown: unknown): string {
  try {
    return textOf(thrown, CAUSES_MAX);
  } catch {
    return "something that cannot be shown";
  }
}

function textOf(thrown: unknown, causes: number): string {
  return thrown instanceof Error ? errorText(thrown, causes) : Bun.inspect(thrown);
}
