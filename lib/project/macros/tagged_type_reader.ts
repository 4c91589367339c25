import { dirname, join } from "node:path";
import {
  declaringModules,
  type Definitions,
  definitionsReached,
  type MacroInput,
  resolve,
  type Type,
} from "../../schema/mod.ts";
import { expansionFileOf, type Problem, readWithEvidence, SchemaErrors } from "../../schema/typescript/mod.ts";
import { findPinnedSchema } from "../../service/mod.ts";
import type { AddedProperty } from "./added_properties.ts";
import { declarationText, specifierOf } from "./added_properties_declaration.ts";
import { type Tag, tagError, type TaggedType } from "./find_tags.ts";
import type { ExpandScope } from "./files_to_expand.ts";

/** The prefix of the synthetic names that exist only for the schema reader. */
const PROBE = "$expand";

/** A tagged type in the format of a schema. */
export type TypeReading = Omit<MacroInput, "options">;

/**
 * Reads tagged types with the schema reader. It reads a service that exists only in memory, whose one method returns the type.
 * So the type need not be part of any signature, and a mistake in a method does not keep it from being expanded.
 */
export class TaggedTypes {
  /** The files that the schema reader read from disk, excluding the texts supplied in memory. */
  readonly seen = { texts: new Map<string, string>(), presence: new Map<string, boolean>() };
  /** The services whose recorded schemas the schema reader has requested. */
  readonly services = new Set<string>();
  readonly #latest = new Map<TaggedType, { count: number; reading: TypeReading }>();
  readonly #reusable = { parsed: new Map() };

  constructor(private readonly scope: ExpandScope) {}

  /**
   * Reads a tag's type with the properties in `added`, which may only grow between calls. Throws INVALID_ARGUMENT if
   * the type cannot be serialized. Errors in properties that the tag added are reported at the tag.
   */
  async read(tag: Tag, added: readonly AddedProperty[]): Promise<TypeReading> {
    const latest = this.#latest.get(tag.on);
    if (latest?.count === added.length) return latest.reading;
    try {
      const reading = await this.#read(tag, added, this.scope.followed.missing).catch((error: unknown) => {
        // The type itself needs a missing file. Read it again without the empty placeholder, so that the error names
        // that file.
        if (!(error instanceof SchemaErrors) || !error.problems.some(({ missing }) => missing?.name)) throw error;
        return this.#read(tag, added, []);
      });
      this.#latest.set(tag.on, { count: added.length, reading });
      return reading;
    } catch (error) {
      if (!(error instanceof SchemaErrors)) throw error;
      const own = added.filter((property) => property.tag === tag);
      if (own.length > 0) throw unsendable(tag, own, error.problems[0]!);
      throw withoutProbe(tag, this.scope.sources.get(tag.on.file)!.text, error);
    }
  }

  /** Clears the cached types, to start again from the first tag. */
  forget(): void {
    this.#latest.clear();
  }

  async #read(tag: Tag, added: readonly AddedProperty[], emptyFiles: readonly string[]): Promise<TypeReading> {
    const { file, name } = tag.on;
    const entry = join(dirname(file), `${PROBE}.ts`);
    const texts = new Map<string, string>();
    for (const path of emptyFiles) texts.set(path, "export {};");
    for (const source of this.scope.sources.keys()) {
      const declaration = expansionFileOf(source);
      if (declaration !== undefined) texts.set(declaration, "");
    }
    const probes = this.scope.types.filter((type) => type.file === file).map(probeOf);
    texts.set(file, [this.scope.sources.get(file)!.text, ...probes].join("\n"));
    // Put the added properties in the entry file. In a declaration file, a misspelt type would silently become
    // `unknown`.
    const probe = `export { ${PROBE}${name} as probe } from ${specifierOf(file, entry)};`;
    texts.set(entry, `${declarationText(entry, added) ?? ""}${probe}`);
    const remoteDeclarations = declaringModules((service) => {
      this.services.add(service);
      return findPinnedSchema(file, service);
    });
    const options = { name: "expand", texts, remoteDeclarations };
    const { result: { schema }, evidence } = await readWithEvidence(entry, options, this.#reusable);
    for (const [path, text] of evidence.texts) if (!texts.has(path)) this.seen.texts.set(path, text);
    for (const [path, isThere] of evidence.presence) if (!texts.has(path)) this.seen.presence.set(path, isThere);
    const root = schema.methods["probe"]!.result;
    const types = definitionsOf(root, schema.types, name);
    const type = resolve({ kind: "ref", name }, types);
    if (type.kind !== "object") {
      throw tagError(tag, `${name} is sent as a value of the kind ${type.kind}, not as an object`);
    }
    return { name, type, types };
  }
}

/**
 * Generates the probe, a function that returns the tagged type. A type parameter is replaced by its default, or else
 * its constraint, or else `unknown`.
 */
function probeOf({ name, declaration }: TaggedType): string {
  const given = new Map(declaration.typeParameters?.map((parameter) => [parameter.name.text, "unknown"]));
  for (const parameter of declaration.typeParameters ?? []) {
    const text = (parameter.default ?? parameter.constraint)?.getText() ?? "unknown";
    given.set(
      parameter.name.text,
      `(${text.replace(/(?<![\w$."'])[\w$]+(?![\w$]|\??:)/g, (word) => given.get(word) ?? word)})`,
    );
  }
  return `export declare function ${PROBE}${name}(): ${name}${given.size === 0 ? "" : `<${[...given.values()]}>`};`;
}

/**
 * Returns the definitions reachable from `root`. The root's definition is renamed to `name`, since the reader gives a
 * generic type a name like `PageOfUser`.
 */
function definitionsOf(root: Type, all: Definitions, name: string): Definitions {
  const types = Object.fromEntries(definitionsReached([root], (reached) => all[reached]!));
  if (root.kind !== "ref") return { ...types, [name]: { type: root } };
  const swapped = (word: string) => word === root.name ? name : word === name ? root.name : word;
  const renamed = Object.fromEntries(Object.entries(types).map(([word, definition]) => [swapped(word), definition]));
  return JSON.parse(
    JSON.stringify(renamed, (_, part) => part?.kind === "ref" ? { ...part, name: swapped(part.name) } : part),
  );
}

function unsendable(tag: Tag, own: readonly AddedProperty[], { path, message, hint }: Problem): Error {
  const steps = path.split(/[.[\]"]+/).slice(1);
  const culprit = steps.map((step) => own.find(({ name }) => name === step)).find((found) => found !== undefined);
  const texts = (culprit === undefined ? own : [culprit]).map(({ text }) => `\`${text}\``).join(", ");
  const why = hint === "" ? message : `${message}; ${hint}`;
  return tagError(tag, `${tag.macro} adds ${texts} to ${tag.on.name}, which cannot be sent: ${why}`);
}

/**
 * Rewrites the schema reader's problems so that they do not mention the probe: the synthetic function that Cell adds to
 * read a tagged type.
 */
function withoutProbe(tag: Tag, text: string, { problems: all }: SchemaErrors): Error {
  const { file, name } = tag.on;
  const lines = text.split("\n").length;
  const problems = all.filter((one) => one.file === file ? one.line <= lines : !one.file.endsWith(`/${PROBE}.ts`));
  if (problems.length === 0) {
    const { path, message, hint } = all[0]!;
    const what = path === "" ? "its file ends too early" : "it cannot be sent";
    return tagError(tag, `${name} is not expanded, because ${what}: ${message}${hint === "" ? "" : `; ${hint}`}`);
  }
  return new SchemaErrors(
    problems.map((problem) => ({ ...problem, path: problem.path.replace(/^probe( → \w+)?/, name) })),
  );
}
