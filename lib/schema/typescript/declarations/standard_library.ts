import { embeddedLibrary } from "./embed_declarations.ts" with { type: "macro" };
import type { LibraryChunk } from "./library_chunks.ts";
import { unpacked } from "./decompress_embedded.ts";

/** Selects the declarations of globals that a program needs. */
export interface LibraryNeed {
  /** Every identifier of the source files: a global that none of them names can be left out. */
  identifiers: Iterable<string>;
  /** Every word of the source files: a method that none of them names can be left out. */
  words: ReadonlySet<string>;
  /** Whether the types of Bun and Node are also loaded. They include the web platform's types. */
  withRuntimeTypes: boolean;
}

/** The declarations of the globals that TypeScript, the web platform and the runtime provide. */
export interface Library {
  /** Returns the text of a declaration file with only the needed globals. */
  declarations(need: LibraryNeed): string;
  /** Whether a name is a DOM-only global, which an editor knows but a service does not have. */
  isPageOnly(name: string): boolean;
  /** Whether a global has only a minimal declaration here, and a full one in the types of Bun and Node. */
  isOfRuntime(name: string): boolean;
}

/**
 * The globals that the checker looks up itself, or that syntax implies: array literals, `async`, `for ... of`, `yield`,
 * template strings, spreading.
 */
const NEEDED_BY_SYNTAX = [
  "Array ReadonlyArray ConcatArray Boolean CallableFunction NewableFunction Function IArguments Number Object RegExp",
  "String Symbol BigInt Promise PromiseLike Awaited TemplateStringsArray ThisType ImportMeta NonNullable PropertyKey",
  "Iterator Iterable IterableIterator IteratorObject IteratorResult IteratorYieldResult IteratorReturnResult Generator",
  "AsyncIterator AsyncIterable AsyncIterableIterator AsyncIteratorObject AsyncGenerator BuiltinIteratorReturn",
  "Disposable AsyncDisposable Error",
].join(" ").split(" ");

interface Embedded {
  standard: LibraryChunk[];
  web: LibraryChunk[];
  runtime: LibraryChunk[];
  pageOnly: string[];
}

/** Unpacks the embedded library. */
export async function loadLibrary(): Promise<Library> {
  const { standard, web, runtime, pageOnly } = unpacked(await embeddedLibrary()) as Embedded;
  const page = new Set(pageOnly);
  const sketched = new Set(runtime.map(({ name }) => name.replace(/^typeof /, "")));
  return {
    declarations: (need) => select(need.withRuntimeTypes ? standard : [...standard, ...web, ...runtime], need),
    isPageOnly: (name) => page.has(name),
    isOfRuntime: (name) => sketched.has(name),
  };
}

/** Returns the text of the chunks that the source mentions, and of their transitive references. */
function select(chunks: LibraryChunk[], need: LibraryNeed): string {
  const byName = Map.groupBy(chunks, ({ name }) => name);
  const texts: string[] = [];
  const queue = new Set(
    [...NEEDED_BY_SYNTAX, ...[...need.identifiers].flatMap(both)].filter((name) => byName.has(name)),
  );
  for (const name of queue) {
    for (const chunk of byName.get(name)!) {
      const members = chunk.members?.filter((member) => member.name === undefined || need.words.has(member.name));
      texts.push(
        members === undefined ? chunk.text : `${chunk.text}\n${members.map(({ text }) => text).join("\n")}\n}`,
      );
      for (const reference of [chunk, ...(members ?? [])].flatMap((part) => part.references)) {
        if (byName.has(reference)) queue.add(reference);
      }
    }
  }
  return texts.join("\n");
}

/** Returns both chunk names that an identifier may refer to: the type and the value. */
function both(identifier: string): string[] {
  return [identifier, `typeof ${identifier}`];
}
