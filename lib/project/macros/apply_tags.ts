import { join, relative } from "node:path";
import type { MacroInput } from "../../schema/mod.ts";
import { displayPath } from "../../host/sys/mod.ts";
import { addedProperties, type AddedProperty } from "./added_properties.ts";
import type { Pin } from "./lock_file.ts";
import type { ExpandScope } from "./files_to_expand.ts";
import { type Tag, tagError } from "./find_tags.ts";
import { digestOf, digestOfFile } from "./text_digest.ts";
import type { Answered } from "./macro_caller.ts";
import { isSameAnswer, outdatedPin, pinnedAnswer } from "./outdated_pins.ts";
import { placeObjection } from "./check_output_paths.ts";
import type { TaggedTypes } from "./tagged_type_reader.ts";

/** The result of applying one `@expand` tag. */
export interface AppliedTag {
  tag: Tag;
  project: string;
  pin: Pin;
  /** Whether the lock file already recorded this answer of the macro (its pin). */
  wasPinned: boolean;
  added: AddedProperty[];
  /** The texts of the macro's output files, by path. Undefined if the files on disk already match the lock file. */
  texts: { [path: string]: string } | undefined;
}

/** Calls macros for `applyTags`, and controls when the answers recorded in the lock file (pins) are reused instead. */
export interface AnswerSource {
  /** Whether to call a macro even if its answer in the lock file is up to date, and accept a newer answer. */
  update: boolean;
  /** Whether to regenerate a file that was changed by hand. */
  force: boolean;
  /**
   * Calls the macro of an `@expand` tag for which the lock file has no usable answer. `why` gives the reason, for error
   * messages.
   */
  ask(tag: Tag, input: MacroInput, why: string): Promise<Answered>;
}

/**
 * Applies every `@expand` tag in order, without writing files. Throws as `source.ask` and `types.read` do, and if a
 * macro adds a property that already exists.
 */
export async function applyTags(scope: ExpandScope, types: TaggedTypes, source: AnswerSource): Promise<AppliedTag[]> {
  const applied: AppliedTag[] = [];
  for (const tag of scope.order.tags) {
    const parts = scope.order.parts.get(tag.on)!;
    const before = applied.filter((earlier) => parts.has(earlier.tag.on)).flatMap(({ added }) => added);
    const input = { ...await types.read(tag, before), options: tag.options };
    const answer = await answerTo(tag, input, scope, source);
    const added = addedProperties(scope.compiler, tag, answer.pin.properties);
    refuseExisting(tag, input, before, added);
    await types.read(tag, [...before, ...added]);
    applied.push({ tag, added, ...answer });
  }
  return applied;
}

async function answerTo(
  tag: Tag,
  input: MacroInput,
  { sources, locks, command }: ExpandScope,
  { update, force, ask }: AnswerSource,
): Promise<Omit<AppliedTag, "tag" | "added">> {
  const { project } = sources.get(tag.on.file)!;
  const { pins } = locks.get(project)!;
  const key = { file: relative(project, tag.on.file), type: tag.on.name, macro: tag.macro };
  const digest = digestOf(JSON.stringify(input));
  const earlier = pins.filter(({ file, type, macro }) => file === key.file && type === key.type && macro === key.macro);
  // Match recorded answers by macro and input, not by path, so that a type that has moved to another file reuses its
  // answer.
  const pinned = [...earlier, ...pins].filter((pin) => pin.macro === key.macro && pin.input === digest);
  const fitting = pinned.find((pin) => unfitFile(project, pin) === undefined);
  if (fitting !== undefined && !update) {
    return { project, pin: { ...fitting, ...key }, wasPinned: true, texts: undefined };
  }

  // Refuse a hand-edited file before calling the macro, since no answer could change the outcome.
  const changed = force ? undefined : Object.keys(pinned[0]?.files ?? {}).find((path) => {
    const found = digestOfFile(join(project, path));
    return found !== null && !pins.some(({ files }) => files[path] === found);
  });
  if (changed !== undefined) {
    const shown = displayPath(join(project, changed));
    throw tagError(tag, `${shown} of ${tag.macro} was changed by hand. To replace it: ${command} --force`);
  }
  const unfit = pinned[0] === undefined ? undefined : unfitFile(project, pinned[0]);
  const why = fitting !== undefined
    ? "--update calls every macro"
    : unfit !== undefined
    ? `${displayPath(join(project, unfit))} is missing or has changed since ${tag.macro} wrote it`
    : earlier.length === 0
    ? `${tag.macro} has not been applied to ${tag.on.name}`
    : `${tag.on.name}, a comment in it or its tag has changed since ${tag.macro} was applied`;
  const answer = await ask(tag, input, why);
  const pin = { ...key, gene: answer.gene, input: digest, ...pinnedAnswer(answer), question: input };
  const outdated = update ? undefined : await outdatedPin(pin, pins, (question) => ask(tag, question, why));
  if (outdated !== undefined) {
    throw tagError(
      tag,
      `${tag.macro} is newer than its pin: it answers differently now for the pinned ${outdated.type} of ${outdated.file}. ` +
        `Nothing was written. To take the newer answers: ${command} --update${force ? " --force" : ""}`,
    );
  }
  return { project, pin, wasPinned: pinned.some((other) => isSameAnswer(other, pin)), texts: answer.files };
}

function unfitFile(project: string, { files }: Pin): string | undefined {
  return Object.keys(files).find((path) =>
    placeObjection(project, path) !== undefined || digestOfFile(join(project, path)) !== files[path]
  );
}

function refuseExisting(
  tag: Tag,
  input: MacroInput,
  before: readonly AddedProperty[],
  added: readonly AddedProperty[],
) {
  // Include the declared members, since a class can have members that are not serialized.
  const members = [...tag.on.declaration.members].flatMap(({ name }) =>
    name !== undefined && "text" in name ? [name.text] : []
  );
  const names = new Set([...Object.keys(input.type.properties), ...members]);
  for (const { name } of added) {
    if (names.has(name)) {
      const other = before.findLast((property) => property.name === name)?.tag;
      const from = other === undefined || members.includes(name)
        ? ""
        : ` from ${other.macro}${other.on === tag.on ? "" : ` on ${other.on.name}`}`;
      throw tagError(tag, `${tag.macro} adds ${name}, but ${tag.on.name} has that property already${from}`);
    }
    names.add(name);
  }
}
