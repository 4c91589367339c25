/**
 * Keeps a sandboxed instance's package files visible during a deploy. All releases of a service share a working
 * directory, whose symlinks point into the newest package, which an older release's sandbox cannot see. So the agent
 * mounts an alias folder as the sandbox's `packages/`. In it, the names of the service's other packages are symlinks to
 * the sandbox's own package.
 */
import { lstatSync, mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { parseInstanceId } from "../home/mod.ts";
import type { SandboxPlan } from "./sandbox_plan.ts";
import { aliasFolderOf, storedSandboxes } from "./running_sandbox_records.ts";

/**
 * Creates the alias folder of a new sandbox, if it needs one. Then gives it and the other sandboxes of `service` an
 * alias for each other's package names.
 */
export function linkPackageAliases(service: string, sha256: string, plan: SandboxPlan): void {
  if (plan.shelvedPackage !== undefined) {
    mkdirSync(join(aliasFolderOf(plan.ownFolder), sha256), { recursive: true, mode: 0o700 });
  }
  for (const { plan: other } of storedSandboxes()) {
    if (other.shelvedPackage === undefined || parseInstanceId(other.instance)?.service !== service) continue;
    alias(other, sha256);
    alias(plan, other.shelvedPackage);
  }
}

function alias({ ownFolder, shelvedPackage }: SandboxPlan, sha256: string): void {
  const link = join(aliasFolderOf(ownFolder), sha256);
  if (shelvedPackage !== undefined && lstatSync(link, { throwIfNoEntry: false }) === undefined) {
    symlinkSync(shelvedPackage, link);
  }
}
