import { existsSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { projectFolder, recordServices, setUpEditorTypes } from "../editor_setup/mod.ts";
import { SchemaErrors } from "../../schema/typescript/mod.ts";
import { connectService, findPinnedSchema, resolveSourceFile } from "../../service/mod.ts";
import { displayPath } from "../../host/sys/mod.ts";
import { realPath } from "../../host/file_trust/mod.ts";
import { withoutProxyMethods } from "../../service/proxy_protocol/mod.ts";
import { type AnswerSource, type AppliedTag, applyTags } from "./apply_tags.ts";
import type { ExpandOptions } from "./expand_options.ts";
import type { ExpandReport } from "./expand_report.ts";
import { type ExpandScope, fileSetOf, readScope, taggedFilesIn } from "./files_to_expand.ts";
import { LOCK_FILE, plainText } from "./text_digest.ts";
import { warnIfIgnored } from "./gitignore_warning.ts";
import { lineDifference } from "./unified_diff.ts";
import { BUILT_IN, MACRO_TIMEOUT_MS, MacroCaller } from "./macro_caller.ts";
import { planChanges, type ProjectPlan } from "./planned_changes.ts";
import { lockProjects } from "../build/mod.ts";
import { recordStamp } from "./record_lock_freshness.ts";
import { TaggedTypes } from "./tagged_type_reader.ts";
import { type Change, finishWriting, writeTogether } from "./journaled_write.ts";

/** Implements `expand`. */
export async function runExpansion(named: readonly string[], options: ExpandOptions): Promise<ExpandReport> {
  const { update = false, force = false } = options;
  const here = named.length === 0 ? [projectFolder(process.cwd())].filter((path) => existsSync(path)) : [];
  const files = [...new Set([...named.map(resolveSourceFile).map(realPath), ...here.flatMap(taggedFilesIn)])];
  const { roots } = await fileSetOf(files, here);
  using _lock = await lockProjects(roots);
  const finished = roots.map((project) => ({ project, changes: finishWriting(project) }));
  // Follow the imports again, since the previous command may have written imported files.
  const scope = readScope(await fileSetOf(files, here), named, options);
  const types = new TaggedTypes(scope);
  await using caller = new MacroCaller();
  const applied = await applyWithServices(scope, types, {
    update,
    force,
    ask: (tag, input, why) => caller.call(tag, input).catch((error: unknown) => Promise.reject(withReason(error, why))),
  });
  const plans = [...scope.locks.keys()].map((root) =>
    planChanges(root, scope, applied.filter(({ project }) => project === root), { force, tidy: true })
  );
  writeTogether(plans);
  const report = { files, ...changesOf(applied, [...finished, ...plans], update), warnings: [...scope.warnings] };
  report.warnings.push(...earlyModels(applied), ...plans.flatMap(({ warnings }) => warnings));
  for (const plan of plans) await introduce(plan, scope, report);
  recordStamp(files, scope, types, plans);
  return report;
}

/**
 * Extends the error for an unavailable macro with `why`, the reason why its answer in the lock file cannot be used
 * instead.
 */
function withReason(error: unknown, why: string): unknown {
  const isMissing = error instanceof CellError && ["NOT_FOUND", "UNAVAILABLE"].includes(error.code);
  return isMissing ? new CellError(error.code, `${error.message}\nThe macro is needed, because ${why}.`) : error;
}

/**
 * Returns a warning for each built-in `codegen` macro whose generated file lacks properties, because a later tag on the
 * same type adds them.
 */
function earlyModels(applied: readonly AppliedTag[]): string[] {
  return applied.flatMap(({ tag, wasPinned }, index) => {
    const later = applied.slice(index + 1).filter((other) =>
      other.tag.on === tag.on && !(wasPinned && other.wasPinned)
    );
    const names = later.flatMap(({ added }) => added.map(({ name }) => name)).join(", ");
    if (tag.service !== BUILT_IN || names === "") return [];
    return [
      `${tag.place}: ${tag.macro} does not see ${names} of ${tag.on.name}. Put it behind the tags that add properties`,
    ];
  });
}

/** Implements `verifyPins`. */
export async function runVerification(named: readonly string[]): Promise<string[]> {
  const files = named.map(resolveSourceFile).map(realPath);
  const fileSet = await fileSetOf(files, []);
  const { roots } = fileSet;
  using _lock = await lockProjects(roots);
  const scope = readScope(fileSet, named, { isImplied: true });
  const stale = (why: string) => new CellError("FAILED_PRECONDITION", `${why}. Run: ${scope.command}`);
  const types = new TaggedTypes(scope);
  const ask: AnswerSource["ask"] = (tag, _input, why) => Promise.reject(stale(`${tag.place}: ${why}`));
  const applied = await applyTags(scope, types, { update: false, force: false, ask });
  const plans = roots.map((root) =>
    planChanges(root, scope, applied.filter(({ project }) => project === root), { force: false, tidy: false })
  );
  for (const { project, changes: [first] } of plans) {
    if (first !== undefined) throw stale(`${displayPath(join(project, first.path))} does not fit the tags`);
  }
  recordStamp(files, scope, types, plans);
  return scope.warnings;
}

/** Like `applyTags`, but records any missing schemas of other services whose types a tagged type uses. */
async function applyWithServices(scope: ExpandScope, types: TaggedTypes, source: AnswerSource): Promise<AppliedTag[]> {
  try {
    return await applyTags(scope, types, source);
  } catch (error) {
    if (!(error instanceof SchemaErrors)) throw error;
    const files = new Set(scope.types.map(({ file }) => file));
    const modules = new Set(error.problems.map(({ missing }) => missing?.module));
    const named = [...types.services].filter((name) => modules.has(`cell:${name}`));
    if (named.length === 0) throw error;
    for (const name of named) {
      const service = await connectService(name, { timeoutMs: MACRO_TIMEOUT_MS });
      const schema = withoutProxyMethods(await service.schema().finally(() => service.close()));
      for (const file of files) if (findPinnedSchema(file, name) === undefined) recordServices(file, [[name, schema]]);
    }
    types.forget();
    return await applyTags(scope, types, source);
  }
}

/** Updates the editor set-up for new and removed declaration files, and adds the outcome to the report. */
async function introduce(
  { project, changes }: ProjectPlan,
  { sources }: ExpandScope,
  report: ExpandReport,
): Promise<void> {
  const ours = changes.filter(({ path }) => path.startsWith(".cell/"));
  const [source] = [...sources].find(([, source]) => source.project === project) ?? [join(project, LOCK_FILE)];
  const { advice, written } = ours.some(({ path }) => path !== LOCK_FILE)
    ? await setUpEditorTypes(project, source)
    : {};
  const created = ours.filter(({ before }) => before === undefined).map(({ path }) => path);
  if (written !== undefined) report.written.push(written);
  report.warnings.push(...(advice === undefined ? [] : [advice]), ...warnIfIgnored(project, created));
}

function changesOf(
  applied: readonly AppliedTag[],
  plans: readonly { project: string; changes: readonly Change[] }[],
  update: boolean,
): Omit<ExpandReport, "files" | "warnings"> {
  const changes = plans.flatMap(({ project, changes }) =>
    changes.map((change) => ({ ...change, isLock: change.path === LOCK_FILE, path: join(project, change.path) }))
  );
  const written = [...new Set(changes.filter(({ text }) => text !== undefined).map(({ path }) => path))];
  const expanded = applied.map(({ tag, project, wasPinned, added, texts }) => ({
    file: tag.on.file,
    type: tag.on.name,
    macro: tag.macro,
    properties: wasPinned ? [] : added.map(({ name }) => name),
    files: Object.keys(texts ?? {}).map((path) => join(project, path)).filter((path) => written.includes(path)),
  }));
  return {
    expanded: expanded.filter(({ properties, files }) => properties.length + files.length > 0),
    written,
    removed: changes.filter(({ text }) => text === undefined).map(({ path }) => path),
    difference: changes.filter(({ isLock }) => update && !isLock)
      .flatMap(({ path, before, text }) => lineDifference(displayPath(path), before, text && plainText(text))),
  };
}
