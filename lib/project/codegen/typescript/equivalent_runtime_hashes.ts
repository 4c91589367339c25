import { createHash } from "node:crypto";

/** The first line of the bundled runtime, which is the rest of the file. */
const RUNTIME_START = "\nfunction runtimeCode(): string {\n";

/**
 * The SHA-256 of the runtimes that earlier releases bundled into clients, and that behave like today's. The bundle has Cell's
 * own paths and names in it, so its text changes when a file of Cell is renamed. Remove a hash as soon as the runtime gets a
 * fix that those clients lack.
 */
const EQUIVALENT_RUNTIMES: ReadonlySet<string> = new Set([
  // Commit fdf4ef19.
  "000b29bb666535d13657882c00429a82ff3978fbe8e12e95066b3218788b6450",
]);

/** Whether the client `existing` is the client `current` with the runtime of an earlier release. */
export function hasEarlierRuntime(existing: string, current: string): boolean {
  const start = current.lastIndexOf(RUNTIME_START) + 1;
  if (!existing.startsWith(current.slice(0, start))) return false;
  return EQUIVALENT_RUNTIMES.has(createHash("sha256").update(existing.slice(start)).digest("hex"));
}
