import { createHash } from "node:crypto";

/**
 * The SHA-256 hashes of the runtime code that earlier versions of Cell embedded in generated clients, and that behaves
 * like today's except with stages and canaries. Remove a hash as soon as the runtime gets a fix that those clients
 * lack.
 */
const EQUIVALENT_RUNTIMES: ReadonlySet<string> = new Set([
  // The TypeScript runtime of release fdf4ef19. The bundle contains Cell's own paths and names, so it changes when a
  // file is renamed.
  "000b29bb666535d13657882c00429a82ff3978fbe8e12e95066b3218788b6450",
  // The Python runtime of fdf4ef19, in which pyright reports false errors.
  "7481fedfca83cd887e2b1efaf8977d46a89979b738115f8a696f2b2134aad501",
  // The Go runtime of fdf4ef19, which lacks `MarshalAnyJSON`.
  "09a8736b18cf1f6430dd7bb700026d537efa1e0f65b9d87b2d8161d9b29a504b",
  // The Rust, Java and C runtimes of fdf4ef19.
  "151117a56922510794352780f54c064c4055b7cf979b82bc769ee10e91cf0f42",
  "3b6570ddece093c84ab2429276e795747d163a8cd0f92fb777510aa06c41ab1c",
  "77b704d74512063a222f65ed68c5016122434a7cad93da2462516e89279564d2",
]);

/**
 * Whether the client `existing` differs from `current` only by having an earlier release's runtime instead of
 * `runtime`.
 */
export function hasEarlierRuntime(existing: string, current: string, runtime: string): boolean {
  const start = current.lastIndexOf(runtime);
  const [before, after] = [current.slice(0, start), current.slice(start + runtime.length)];
  if (!existing.startsWith(before) || !existing.endsWith(after)) return false;
  const earlier = existing.slice(start, existing.length - after.length);
  return EQUIVALENT_RUNTIMES.has(createHash("sha256").update(earlier).digest("hex"));
}
