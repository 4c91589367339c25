import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { CellError } from "../base/mod.ts";
import { expansionFileOf } from "../schema/typescript/mod.ts";
import type { AppliedTag } from "./apply_tags.ts";
import { declarationText } from "./expand_declaration.ts";
import { type ExpandLock, lockText, type Pin } from "./expand_lock.ts";
import { shownPath } from "./expand_report.ts";
import type { ExpandScope } from "./expand_scope.ts";
import { tagError } from "./expand_tags.ts";
import { digestOf, LOCK_FILE, plainText, readPlainText } from "./generated_text.ts";
import { foldedPath, placeObjection } from "./output_paths.ts";
import type { Change } from "./write_together.ts";

const CODE_FILE = /\.[cm]?[jt]sx?$/i;

/** The way from a project's files to the wanted ones. */
export interface ProjectPlan {
  project: string;
  /** Removals first, the lock last. */
  changes: Change[];
  /** The digest of each file that the tags in scope stand for after the changes; null for one that must not be there. */
  digests: [path: string, digest: string | null][];
  warnings: string[];
}

/** How a plan treats files that are in its way or left over. */
export interface PlanOptions {
  force: boolean;
  /** Whether the pins of deleted sources go, too. They concern no file in scope. */
  tidy: boolean;
}

/** Compares one project with the results of its tags. Throws for a file that may not be written; changes nothing. */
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
  const plan = new Planner(project, old, force);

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

  constructor(private readonly project: string, private readonly old: ExpandLock, private readonly force: boolean) {}

  removeOutput(path: string): void {
    const current = placeObjection(this.project, path) === undefined ? this.#textAt(path) : undefined;
    if (current === undefined) return;
    if (this.#pinnedDigests(path).includes(digestOf(current))) this.set(path, undefined);
    else this.warnings.push(`${this.#shown(path)} is no longer generated. It was changed by hand, so it stays`);
  }

  writeOutputs({ tag, pin, texts }: AppliedTag): void {
    for (const [path, digest] of Object.entries(pin.files)) {
      if (texts === undefined) {
        this.digests.push([join(this.project, path), digest]);
        continue;
      }
      const refuse = (why: string) => tagError(tag, `${tag.macro} writes ${this.#shown(path)}, but ${why}`);
      const objection = placeObjection(this.project, path);
      if (objection !== undefined) throw refuse(`${objection}. Nothing was written`);
      const current = this.#textAt(path);
      const pinned = this.#pinnedDigests(path);
      if (current !== undefined && ![digest, ...pinned].includes(digestOf(current))) {
        if (join(this.project, path) === tag.on.file || pinned.length === 0 && CODE_FILE.test(path)) {
          throw refuse("that is a source file, which no macro replaces. Move it, or let the macro write elsewhere");
        }
        const why = pinned.length === 0 ? "somebody else wrote that file" : "that file was changed by hand";
        if (!this.force) throw refuse(`${why}. To replace it: cell expand ${shownPath(tag.on.file)} --force`);
      }
      this.set(path, texts[path]);
    }
  }

  setDeclaration(file: string, text: string | undefined): void {
    const path = relative(this.project, expansionFileOf(file, this.project)!);
    const current = this.#textAt(path);
    const pinned = this.old.declarations.filter((pin) => join(this.project, pin.file) === file);
    const isOurs = current === undefined || current === text ||
      pinned.some(({ declaration }) => declaration === digestOf(current));
    if (!isOurs && !this.force) {
      const what = pinned.length === 0 ? "is not in the lock" : "was changed by hand";
      const command = existsSync(file) ? `cell expand ${shownPath(file)} --force` : "cell expand --force";
      throw new CellError("ALREADY_EXISTS", `${this.#shown(path)} ${what}. To replace it: ${command}`);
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

  #pinnedDigests(path: string): string[] {
    return this.old.pins.flatMap(({ files }) => Object.hasOwn(files, path) ? [files[path]!] : []);
  }

  #textAt(path: string): string | undefined {
    return readPlainText(join(this.project, path));
  }

  #shown(path: string): string {
    return shownPath(join(this.project, path));
  }
}

/** Two outputs may not be one file on any file system, and none may be the folder of another. */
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
