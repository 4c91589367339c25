import { existsSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../base/mod.ts";
import { projectFolder, recordServices, showToEditors } from "../project/mod.ts";
import { SchemaErrors } from "../schema/typescript/mod.ts";
import { connectService, findPinnedSchema, sourceFile } from "../service/mod.ts";
import { realPath } from "../trust/mod.ts";
import { type AnswerSource, type AppliedTag, applyTags } from "./apply_tags.ts";
import type { ExpandOptions } from "./expand_lazily.ts";
import { type ExpandReport, shownPath } from "./expand_report.ts";
import { type ExpandScope, projectsOf, readScope, taggedFilesIn } from "./expand_scope.ts";
import { digestOf, digestOfFile, JOURNAL_FILE, LOCK_FILE, plainText } from "./generated_text.ts";
import { warnIfIgnored } from "./ignored_by_git.ts";
import { lineDifference } from "./line_difference.ts";
import { MACRO_TIMEOUT_MS, MacroCaller } from "./macro_caller.ts";
import { keepStamp } from "./pins_fit.ts";
import { planChanges, type ProjectPlan } from "./planned_changes.ts";
import { takeTurn } from "./project_turn.ts";
import { TaggedTypes } from "./tagged_types.ts";
import { finishWriting, writeTogether } from "./write_together.ts";

/** See `expand`. */
export async function runExpansion(
  named: readonly string[],
  { update = false, force = false }: ExpandOptions,
): Promise<ExpandReport> {
  const here = named.length === 0 ? [projectFolder(process.cwd())].filter((path) => existsSync(path)) : [];
  const files = [...new Set([...named.map(sourceFile).map(realPath), ...here.flatMap(taggedFilesIn)])];
  const projects = projectsOf(files, here);
  const roots = [...new Set([...here, ...projects.values()])];
  using _turn = await takeTurn(roots);
  roots.forEach(finishWriting);
  const scope = await readScope(projects, roots, force);
  const types = new TaggedTypes(scope);
  await using caller = new MacroCaller();
  const applied = await applyWithServices(scope, types, {
    update,
    force,
    ask: (tag, input) => caller.call(tag, input),
  });
  const plans = roots.map((root) =>
    planChanges(root, scope, applied.filter(({ project }) => project === root), { force, tidy: true })
  );
  writeTogether(plans);
  const warnings = [...scope.warnings];
  for (const plan of plans) warnings.push(...plan.warnings, ...await introduce(plan, scope));
  stamp(files, scope, types, plans);
  return { files, ...changesOf(applied, plans, update), warnings };
}

/** See `verifyPins`. */
export async function runVerification(named: readonly string[]): Promise<void> {
  const files = named.map(sourceFile).map(realPath);
  const stale = (why: string) =>
    new CellError("FAILED_PRECONDITION", `${why}. Run: cell expand ${files.map(shownPath).join(" ")}`);
  const projects = projectsOf(files, []);
  const roots = [...new Set(projects.values())];
  using _turn = await takeTurn(roots);
  if (roots.some((root) => existsSync(join(root, JOURNAL_FILE)))) throw stale("cell expand was interrupted");
  const scope = await readScope(projects, roots, false);
  const types = new TaggedTypes(scope);
  const ask: AnswerSource["ask"] = (tag, _input, why) => Promise.reject(stale(`${tag.place}: ${why}`));
  const applied = await applyTags(scope, types, { update: false, force: false, ask });
  const plans = roots.map((root) =>
    planChanges(root, scope, applied.filter(({ project }) => project === root), { force: false, tidy: false })
  );
  for (const { project, changes: [first] } of plans) {
    if (first !== undefined) throw stale(`${shownPath(join(project, first.path))} does not fit the tags`);
  }
  stamp(files, scope, types, plans);
}

/** A tagged type may be made of another service's types. If the project has no record of that service, it gets one. */
async function applyWithServices(scope: ExpandScope, types: TaggedTypes, source: AnswerSource): Promise<AppliedTag[]> {
  try {
    return await applyTags(scope, types, source);
  } catch (error) {
    if (!(error instanceof SchemaErrors)) throw error;
    const files = new Set(scope.types.map(({ file }) => file));
    const named = [...types.services].filter((name) => error.message.includes(`"cell:${name}"`));
    if (named.length === 0) throw error;
    for (const name of named) {
      const service = await connectService(name, { timeoutMs: MACRO_TIMEOUT_MS });
      const schema = await service.schema().finally(() => service.close());
      for (const file of files) if (findPinnedSchema(file, name) === undefined) recordServices(file, [[name, schema]]);
    }
    types.forget();
    return await applyTags(scope, types, source);
  }
}

/** Makes new and removed declarations known to editors; returns what the user has to do about them. */
async function introduce({ project, changes }: ProjectPlan, { sources }: ExpandScope): Promise<string[]> {
  const ours = changes.filter(({ path }) => path.startsWith(".cell/"));
  const [source] = [...sources].find(([, source]) => source.project === project) ?? [join(project, LOCK_FILE)];
  const advice = ours.some(({ path }) => path !== LOCK_FILE) ? await showToEditors(project, source) : undefined;
  const created = ours.filter(({ before }) => before === undefined).map(({ path }) => path);
  return [...(advice === undefined ? [] : [advice]), ...warnIfIgnored(project, created)];
}

/** Notes what the comparison saw, not what the disk has by now: a source may have been saved meanwhile. */
function stamp(files: readonly string[], scope: ExpandScope, types: TaggedTypes, plans: readonly ProjectPlan[]): void {
  // A misspelt tag is named again by the next command.
  if (scope.warnings.length > 0) return;
  const records = plans.flatMap(({ project }) =>
    [...types.services].map((name) => join(project, ".cell", "types", `${name}.schema.json`))
  );
  const digests = new Map([
    ...records.map((path) => [path, digestOfFile(path)] as const),
    ...plans.flatMap(({ digests }) => digests),
    ...types.digests,
    ...[...scope.sources].map(([path, { text }]) => [path, digestOf(text)] as const),
  ]);
  const absent = [...types.absent, ...plans.map(({ project }) => join(project, JOURNAL_FILE))];
  const projects = new Map(scope.types.map(({ file }) => [file, scope.sources.get(file)!.project]));
  for (const file of files) keepStamp(file, { digests: [...digests], absent, projects: [...projects] });
}

function changesOf(
  applied: readonly AppliedTag[],
  plans: readonly ProjectPlan[],
  update: boolean,
): Omit<ExpandReport, "files" | "warnings"> {
  const changes = plans.flatMap(({ project, changes }) =>
    changes.map((change) => ({ ...change, isLock: change.path === LOCK_FILE, path: join(project, change.path) }))
  );
  const written = changes.filter(({ text }) => text !== undefined).map(({ path }) => path);
  const expanded = applied.map(({ tag, project, pin, wasPinned, added }) => ({
    file: tag.on.file,
    type: tag.on.name,
    macro: tag.macro,
    properties: wasPinned ? [] : added.map(({ name }) => name),
    files: Object.keys(pin.files).map((path) => join(project, path)).filter((path) => written.includes(path)),
  }));
  return {
    expanded: expanded.filter(({ properties, files }) => properties.length + files.length > 0),
    written,
    removed: changes.filter(({ text }) => text === undefined).map(({ path }) => path),
    difference: changes.filter(({ isLock }) => update && !isLock)
      .flatMap(({ path, before, text }) => lineDifference(shownPath(path), before, text && plainText(text))),
  };
}
