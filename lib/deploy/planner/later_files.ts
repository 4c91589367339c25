import { statSync } from "node:fs";
import { resolve } from "node:path";
import { orElse } from "../../base/mod.ts";
import { gitOutput } from "../rollout/mod.ts";

/**
 * Returns those `paths` that were changed after all `others`, each with its lead in milliseconds. All are relative to
 * `folder`. A clone or a checkout writes files in any order, so the commits decide among those that git has unchanged.
 */
export async function laterFiles(
  folder: string,
  paths: readonly string[],
  others: readonly string[],
): Promise<Map<string, number>> {
  const timeOf = (path: string): number => orElse(() => statSync(resolve(folder, path)).mtimeMs, 0);
  const git = (...args: string[]) => gitOutput(folder, ["--literal-pathspecs", ...args]);
  const lastCommitOf = (files: readonly string[]) =>
    git("log", "-1", "--no-show-signature", "--format=%H", "--", ...files);
  const isCommitted = async (files: readonly string[]): Promise<boolean> =>
    await git("status", "--porcelain", "--ignored", "--", ...files) === "";
  const ofOthers = await isCommitted(others) ? await lastCommitOf(others) : undefined;
  const later = new Map<string, number>();
  for (const path of paths) {
    if (ofOthers && await isCommitted([path])) {
      if (await lastCommitOf([path, ...others]) !== ofOthers) later.set(path, Infinity);
      continue;
    }
    const leadMs = timeOf(path) - Math.max(...others.map(timeOf));
    if (leadMs > 0) later.set(path, leadMs);
  }
  return later;
}
