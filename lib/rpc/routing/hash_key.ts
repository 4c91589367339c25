import type { Method } from "../../schema/mod.ts";

/**
 * Returns a call's key for consistent hashing. `path` is dotted, as on the command line: its first word names a
 * parameter, or else a field of the first parameter. Without a path the key is the first argument. Undefined if the
 * call has no such value.
 */
export function keyOfCall(
  path: string | undefined,
  method: Pick<Method, "params"> | undefined,
  args: readonly unknown[],
): string | undefined {
  const words = path?.split(".") ?? [];
  const index = method?.params.findIndex(({ name }) => name === words[0]) ?? -1;
  let value = args[Math.max(0, index)];
  // If the path's first word matches both a parameter and a field, as in `(user: { user: string })`, it means the
  // parameter.
  for (const word of index === -1 ? words : words.slice(1)) {
    value = typeof value === "object" && value !== null ? (value as { [field: string]: unknown })[word] : undefined;
  }
  return value === undefined ? undefined : textOf(value, 0);
}

/** The maximum nesting depth of a key, because a value may be circular. */
const DEPTH_MAX = 8;

/** Converts a value to canonical text: equal values give equal texts, whatever the order of their fields. */
function textOf(value: unknown, depth: number): string {
  if (typeof value !== "object" || value === null) return String(value);
  if (depth === DEPTH_MAX) return "";
  if (value instanceof Date) return String(value.getTime());
  if (value instanceof Uint8Array) return value.join();
  const parts = Array.isArray(value) || value instanceof Set || value instanceof Map
    ? [...value].map((part) => textOf(part, depth + 1))
    : Object.entries(value).filter(([, part]) => part !== undefined)
      .map(([name, part]) => `${name}=${textOf(part, depth + 1)}`).sort();
  return parts.join();
}
