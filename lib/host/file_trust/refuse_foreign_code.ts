import { existsSync } from "node:fs";
import type { BunPlugin } from "bun";
import { untrustedPackages } from "./untrusted_packages.ts";
import { UntrustedImports } from "./untrusted_imports.ts";
import { pluginFor, type Refusal } from "./import_refusal.ts";
import { refuseInThread } from "./thread_import_policy.ts";

/**
 * Prevents this process and its threads from importing untrusted code near a source file. A process in a user namespace
 * cannot see who owns a file, so its parent passes the result of `refusalsAround` as `known`.
 */
export async function refuseForeignCode(source: string, known?: readonly Refusal[]): Promise<void> {
  // Make the runtime cache its folder listings now, so that it never sees packages that appear after the check below.
  if (existsSync(source)) Bun.resolveSync(source, "/");
  const refusals = known ?? refusalsAround(source);
  if (refusals.length === 0) return;
  const { url } = await import("./thread_preload.ts");
  refuseInThread({ source, refusals, preload: url });
}

/** Returns bundler plugins that fail the build if it would include untrusted code. */
export function foreignCodePlugins(source: string): BunPlugin[] {
  const refusals = refusalsAround(source);
  return refusals.length === 0 ? [] : [pluginFor(refusals)];
}

/** Returns the untrusted files and packages that a source file could otherwise import. */
export function refusalsAround(source: string): Refusal[] {
  return [...untrustedPackages(source), ...new UntrustedImports(source).refusals()];
}
