import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { CellError } from "../../base/mod.ts";
import { expansionFileOf } from "../../schema/typescript/mod.ts";
import { displayPath } from "../../host/sys/mod.ts";
import type { AppliedTag } from "./apply_tags.ts";
import { declarationText } from "./added_properties_declaration.ts";
import { type ExpandLock, lockText, type Pin } from "./lock_file.ts";
import type { ExpandScope } from "./files_to_expand.ts";
import { tagError } from "./find_tags.ts";
import { hiddenSource, isSource } from "./generated_code_marker.ts";
import { digestOf, LOCK_FILE, plainText, readPlainText } from "./text_digest.ts";
import { foldedPath, placeObjection } from "./check_output_paths.ts";
import { type Change, wasWrittenHere } from "./journaled_write.ts";

/** The file changes that bring one project up to date. */
export interface ProjectPlan {
  project: string;
  /** The changes in order: removals first, and the lock file last. */
  changes: Change[];
  /**
   * The digest that each generated file of the expanded tags will have after the changes. Null for a file that must not
   * exist.
   */
  digests: [path: string, digest: string | null][];
  warnings: string[];
}

/** The options of `planChanges`, on conflicting and obsolete files. */
export interface PlanOptions {
  force: boolean;
  /**
   * Whether to also drop the lock file's entries for deleted source files, which are not among the files being
   * expanded.
   */
  tidy: boolean;
}

/**
 * Plans the file changes that apply the tags' results to one project, without making them. Throws if a file may not be
 * written.
 */
export function planChanges(
  project: string,
  scope: ExpandScope,
  applied: readonly AppliedTag[],
  { force, tidy }: PlanOptions,
): ProjectPlan {
  const old = scope.locks.get(project)!;
  const isKept = ({ file }: { file: string }) =>
    tidy
      ? !scope.sources.has(join(project, file)) && existsSync(join(project, file))
      : scope.sources.get(join(project, file))?.project !== project;
  const lock: ExpandLock = { pins: old.pins.filter(isKept), declarations: old.declarations.filter(isKept) };
  refuseSharedPaths(lock.pins, applied);
  lock.pins.push(...applied.map(({ pin }) => pin));
  const plan = new Planner(project, scope, force);

  const wanted = new Set(lock.pins.flatMap(({ files }) => Object.keys(files)));
  for (const path of new Set(old.pins.flatMap(({ files }) => Object.keys(files)))) {
    if (!wanted.has(path)) plan.removeOutput(path);
  }
  for (const one of applied) plan.writeOutputs(one);
  const sources = [...scope.sources].filter(([, source]) => source.project === project).map(([file]) => file);
  const deleted = old.declarations.filter((pin) => !isKept(pin)).map(({ file }) => join(project, file));
  for (const file of new Set([...sources, ...deleted])) {
    const text = declarationText(
      expansionFileOf(file, project)!,
      applied.flatMap(({ tag, added }) => tag.on.file === file ? added : []),
    );
    plan.setDeclaration(file, text);
    if (text !== undefined) lock.declarations.push({ file: relative(project, file), declaration: digestOf(text) });
  }
  plan.set(LOCK_FILE, lockText(lock));
  return { project, changes: plan.changes, digests: plan.digests, warnings: plan.warnings };
}

class Planner {
  readonly changes: Change[] = [];
  readonly digests: ProjectPlan["digests"] = [];
  readonly warnings: string[] = [];
  readonly #old: ExpandLock;

  constructor(private readonly project: string, private readonly scope: ExpandScope, private readonly force: boolean) {
    this.#old = scope.locks.get(project)!;
  }

  removeOutput(path: string): void {
    const current = placeObjection(this.project, path) === undefined ? this.#textAt(path) : undefined;
    if (current === undefined) return;
    if (wasWrittenHere(join(this.project, path), current)) return this.set(path, undefined);
    const why = this.#claimsOf(path, current).length > 0
      ? "It was not written on this machine"
      : "It was changed by hand";
    this.warnings.push(`${this.#shown(path)} is no longer generated. ${why}, so it stays`);
  }

  writeOutputs({ tag, pin, texts }: AppliedTag): void {
    for (const [path, digest] of Object.entries(pin.files)) {
      if (texts === undefined) {
        this.digests.push([join(this.project, path), digest]);
        continue;
      }
      const objection = this.#objectionTo(path, tag.macro, digest);
      if (objection !== undefined) throw tagError(tag, `${tag.macro} writes ${this.#shown(path)}, but ${objection}`);
      if (this.#textAt(path) === plainText(texts[path]!) && !this.#isPinned(path)) {
        this.warnings.push(
          `${this.#shown(path)} was there already with the text of ${tag.macro}, and follows it from now on`,
        );
      }
      this.set(path, texts[path]);
    }
  }

  /** Returns why `macro` may not write a text with this digest to `path`, or undefined if it may. */
  #objectionTo(path: string, macro: string, digest: string): string | undefined {
    const objection = placeObjection(this.project, path);
    if (objection !== undefined) return `${objection}. Nothing was written`;
    const whole = join(this.project, path);
    const current = this.#textAt(path);
    if (current === undefined) {
      const hidden = this.scope.followed.shadowing.get(whole) ?? hiddenSource(whole);
      return hidden &&
        `that file would take the place of ${displayPath(hidden)} in imports. Let the macro write elsewhere`;
    }
    if (isSource(path, current)) {
      return "that is a source file, which no macro replaces. Move it, or let the macro write elsewhere";
    }
    // Trust only this macro's entries in the lock file, which were verified by calling it. The entries of other macros
    // may be forged.
    const isGenerated = this.#claimsOf(path, current).some((pin) => pin.macro === macro) ||
      wasWrittenHere(whole, current);
    if (this.force || isGenerated || digestOf(current) === digest) return undefined;
    const isChanged = this.#isPinned(path) && this.#claimsOf(path, current).length === 0;
    const why = isChanged ? "that file was changed by hand" : "somebody else wrote that file";
    return `${why}. To replace it: ${this.scope.command} --force`;
  }

  setDeclaration(file: string, text: string | undefined): void {
    const path = relative(this.project, expansionFileOf(file, this.project)!);
    const current = this.#textAt(path);
    const pinned = this.#old.declarations.filter((pin) => join(this.project, pin.file) === file);
    const isOurs = current === undefined || current === text ||
      pinned.some(({ declaration }) => declaration === digestOf(current));
    if (!isOurs && !this.force) {
      const what = pinned.length === 0 ? "is not in the lock" : "was changed by hand";
      throw new CellError(
        "ALREADY_EXISTS",
        `${this.#shown(path)} ${what}. To replace it: ${this.scope.command} --force`,
      );
    }
    this.set(path, text);
  }

  set(path: string, text: string | undefined): void {
    const before = this.#textAt(path);
    this.digests.push([join(this.project, path), text === undefined ? null : digestOf(text)]);
    if (text === undefined ? before === undefined : before === plainText(text)) return;
    const objection = placeObjection(this.project, path);
    if (objection !== undefined) {
      throw new CellError("INVALID_ARGUMENT", `writing ${this.#shown(path)}: ${objection}. Nothing was written`);
    }
    this.changes.push({ path, before, text });
  }

  #isPinned(path: string): boolean {
    return this.#old.pins.some(({ files }) => Object.hasOwn(files, path));
  }

  /** Returns the lock file's entries that record this text as a macro's output at `path`. */
  #claimsOf(path: string, text: string): Pin[] {
    const digest = digestOf(text);
    return this.#old.pins.filter(({ files }) => files[path] === digest);
  }

  #textAt(path: string): string | undefined {
    return readPlainText(join(this.project, path));
  }

  #shown(path: string): string {
    return displayPath(join(this.project, path));
  }
}

/** Throws if two outputs would be the same file on some file system, or if one would be the folder of another. */
function refuseSharedPaths(kept: readonly Pin[], applied: readonly AppliedTag[]): void {
  const claims = kept.flatMap((pin) =>
    Object.keys(pin.files).map((path) => ({ pin, path, key: `${foldedPath(path)}/` }))
  );
  for (const { tag, pin } of applied) {
    for (const path of Object.keys(pin.files)) {
      const key = `${foldedPath(path)}/`;
      const other = claims.find((claim) => claim.key.startsWith(key) || key.startsWith(claim.key));
      if (other !== undefined) {
        const { macro, type, file } = other.pin;
        const advice = kept.includes(other.pin)
          ? "If that tag has moved, run `cell expand` without files"
          : "Give one another path";
        throw tagError(
          tag,
          `${tag.macro} writes ${path}, and ${macro} writes ${other.path} for ${type} of ${file}. ${advice}`,
        );
      }
      claims.push({ pin, path, key });
    }
  }
}
