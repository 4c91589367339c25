import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { configFileOf } from "../../schema/typescript/mod.ts";
import { foldersAbove } from "../../host/file_trust/mod.ts";
import type { ExpandScope } from "./files_to_expand.ts";
import { digestOf, digestOfFile } from "./text_digest.ts";
import { storeStamp } from "./lock_freshness_cache.ts";
import type { ProjectPlan } from "./planned_changes.ts";
import type { TaggedTypes } from "./tagged_type_reader.ts";
import { typesFileStem } from "../../service/mod.ts";

/**
 * Records in the cache that the files' macro expansions are up to date. It hashes the sources as the macro check read
 * them, and does not read them again, because a user may have saved a file since.
 */
export function recordStamp(
  files: readonly string[],
  scope: ExpandScope,
  types: TaggedTypes,
  plans: readonly ProjectPlan[],
): void {
  // Cache nothing if there are warnings, so that the next command reports a misspelt tag again.
  if (scope.warnings.length > 0) return;
  const records = plans.flatMap(({ project }) =>
    [...types.services].map((name) => join(project, ".cell", "types", `${typesFileStem(name)}.schema.json`))
  );
  const seen = [scope.followed.evidence, types.seen];
  const digests = new Map([
    ...records.map((path) => [path, digestOfFile(path)] as const),
    ...plans.flatMap(({ digests }) => digests),
    ...seen.flatMap(({ texts }) => [...texts].map(([path, text]) => [path, digestOf(text)] as const)),
  ]);
  const places = [
    ...seen.flatMap(({ presence }) => [...presence].flatMap(([path, isThere]) => isThere ? [] : [path])),
    ...files.flatMap(nearerConfigFiles),
  ];
  const absent = [...new Set(places.map(outermostMissing))];
  const projects = new Map(scope.types.map(({ file }) => [file, scope.sources.get(file)!.project]));
  for (const file of files) storeStamp(file, { digests: [...digests], absent, projects: [...projects] });
}

/** The places where a new tsconfig.json would apply to a file. */
function nearerConfigFiles(file: string): string[] {
  const places = foldersAbove(file).map((folder) => join(folder, "tsconfig.json"));
  return places.slice(0, places.indexOf(configFileOf(file) ?? "")).filter((path) => !existsSync(path));
}

/** Returns the outermost missing ancestor of a missing path, since checking it covers everything inside. */
function outermostMissing(path: string): string {
  return existsSync(dirname(path)) ? path : outermostMissing(dirname(path));
}
