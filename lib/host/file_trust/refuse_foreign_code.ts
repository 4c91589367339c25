import { existsSync } from "node:fs";
import type { BunPlugin } from "bun";
import { untrustedPackages } from "./untrusted_packages.ts";
import { UntrustedImports } from "./untrusted_imports.ts";
import { pluginFor, type Refusal } from "./import_refusal.ts";
import { refuseInThread } from "./thread_import_policy.ts";

/**
 * Keeps this process, with all threads that it starts, from running code of others that does not count for a source file.
 * A process in a user namespace cannot tell who owns a file, so its parent gives it `known`, from `refusalsAround`.
 */
export async function refuseForeignCode(source: string, known?: readonly Refusal[]): Promise<void> {
  // The runtime lists each folder now, and once: packages that appear after the look below are never seen.
  if (existsSync(source)) Bun.resolveSync(source, "/");
  const refusals = known ?? refusalsAround(source);
  if (refusals.length === 0) return;
  const { url } = await import("./thread_preload.ts");
  refuseInThread({ source, refusals, preload: url });
}

/** For the bundler: fails where code would be packed that does not count for a source file. */
export function foreignCodePlugins(source: string): BunPlugin[] {
  const refusals = refusalsAround(source);
  return refusals.length === 0 ? [] : [pluginFor(refusals)];
}

/** The code of others that a source file could import, and must not. */
export function refusalsAround(source: string): Refusal[] {
  return [...untrustedPackages(source), ...new UntrustedImports(source).refusals()];
}
