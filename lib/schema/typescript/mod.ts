/**
 * From a TypeScript file to the schema of the service in it.
 *
 * The types that a user writes anyway are the only description of a service, inferred types included. So the type
 * checker itself has to be asked: a parser sees `return { id, name }`, and only the checker knows its type. Turned
 * down: a schema language, decorators and run-time reflection, because they say everything twice; and parsing emitted
 * declaration files, because they lose where a type was written, and errors have to point there.
 *
 * **The way of a file.** `read_service_schema.ts` makes a program of the file and its imports (`program/create_program.ts`)
 * and looks up the exports (`methods/find_methods.ts`). It turns each signature (`methods/signatures.ts`) and each type
 * in it (`convert/convert_type.ts`) into the schema document. It does not stop at the first problem: a type that cannot
 * cross the wire is noted with its place (`problems.ts`), and reading goes on. To the checker `type UserId = string` is
 * just a string, so such names are followed in the source beside the types (`convert/source_type_nodes.ts`). Descriptions and
 * constraints come from the comments (`constraints/jsdoc.ts`, `constraints/apply_constraints.ts`).
 *
 * **Constraints survive the checker.** To it `type Slug = string` is a string, so `Page<Slug>` has lost the comment of
 * Slug, and `Post["title"]` that of the property. A file with such types is therefore read a second time, with a mark for
 * each comment (`constraint_recovery/mark_constrained_types.ts`), and the first reading takes over what the second knows more
 * (`constraint_recovery/merge_constraints.ts`). That includes the literal of `Slug | "-"`, which the checker drops
 * (`constraint_recovery/absorbed_union_members.ts`).
 *
 * **The library is cut to size.** The cold compiler takes about 1 ms per KB of declarations, and the usual lib.es2022
 * has 500 KB: more than 200 ms for a file of three lines. But a global or a method that no source file names cannot
 * matter to its types. So the declarations of TypeScript's library and of the web platform are embedded in pieces
 * (`declarations/library_chunks.ts`), and every program gets only the pieces that it names
 * (`declarations/standard_library.ts`): 12 KB for the file of three lines, which then takes 70 ms. Interfaces keep
 * enough members to remain different types. The tests also read every fixture with the whole library, and compare.
 *
 * **Bun's and Node's declarations are loaded only when they matter**, because they have a megabyte. A first reading
 * takes everything that they declare as `any`. `any` in a signature is an error, so if there is none, none of them
 * mattered. Otherwise, or when a type might be made from `any` without being `any` (`turnsAnyIntoMore`), a second reading
 * has them. The binary carries them, so `Bun.file(path).text()` is a string on a machine with nothing installed.
 *
 * **A file with a tag `@expand` brings its declaration along** (`program/macro_declaration_path.ts`). No import leads
 * to the properties that macros have added, so the reader refers to that declaration as if the file did.
 *
 * **Nothing is read twice.** `schema_cache.ts` keeps a reading together with the hash of every file that was read and of the
 * declarations of other services. It also keeps every path that was looked at in vain, because an import may mean a new
 * file there. Turned down: times in place of hashes. A checkout and a copy change the times of unchanged files, and an
 * edit within the clock's resolution changes no time. A hit loads no compiler and takes a millisecond.
 *
 * **Macros embed the declarations** while Cell is built (`declarations/embed_declarations.ts`). So there is no
 * generated file in the repository, and no node_modules beside the binary.
 *
 * **Folders.** `program/` sets the compiler up, and `declarations/` has the embedded declaration files. `methods/` reads exports
 * and signatures, `convert/` types, and `constraints/` their comments. `constraint_recovery/` is the second reading with marks.
 */
export { loadCompiler } from "./program/load_compiler.ts";
export { configFileOf } from "./program/find_tsconfig.ts";
export { expansionFileOf, isExpansionFile, mayHaveTags } from "./program/macro_declaration_path.ts";
export { sdkDeclaration } from "./declarations/sdk_declaration.ts";
export type { MethodOrigin } from "./methods/find_methods.ts";
export { type FollowedImports, followImports } from "./program/follow_imports.ts";
export type { RemoteImports } from "./methods/remote_service_imports.ts";
export { loadCachedService, loadService, readService, readWithEvidence } from "./load_service_schema.ts";
export { macroImports } from "./program/bun_macro_imports.ts";
export { locate, type Problem, problemLines, SchemaErrors } from "./problems.ts";
export type { ReadResult } from "./read_service_schema.ts";
export type { EventPlaces } from "./methods/read_events.ts";
export { type BunTsconfigOptions, bunTsconfigOptionsOf } from "./program/bun_tsconfig_options.ts";
export { loadRuntimeTypes } from "./declarations/bun_and_node_declarations.ts";
