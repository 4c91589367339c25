/**
 * Derives the schema of a service from its TypeScript file.
 *
 * The user's ordinary types, including inferred ones, are the only description of a service. That requires the type
 * checker: a parser sees `return { id, name }`, but only the checker knows its type. Turned down: a schema language,
 * decorators and run-time reflection, because they duplicate the types; and parsing emitted declaration files, because
 * they lose the source locations that errors have to point to.
 *
 * **Reading a file.** `read_service_schema.ts` builds a program from the file and its imports
 * (`program/create_program.ts`) and looks up the exports (`methods/find_methods.ts`). It converts each signature
 * (`methods/signatures.ts`) and each type in it (`convert/convert_type.ts`) into the schema document. It does not stop
 * at the first problem: a type that cannot be sent is recorded with its location (`problems.ts`), and reading
 * continues. To the checker `type UserId = string` is just a string, so such aliases are tracked through the syntax
 * tree (`convert/source_type_nodes.ts`). Descriptions and constraints come from doc comments (`constraints/jsdoc.ts`,
 * `constraints/apply_constraints.ts`).
 *
 * **Lost constraints are recovered.** The checker reduces `type Slug = string` to a string, so `Page<Slug>` loses the
 * comment of Slug, and `Post["title"]` loses the comment of the property. A file with such types is therefore read in a
 * second pass, with a marker for each comment (`constraint_recovery/mark_constrained_types.ts`). The constraints found
 * there are merged into the first result (`constraint_recovery/merge_constraints.ts`). This also recovers the literal
 * of `Slug | "-"`, which the checker drops (`constraint_recovery/absorbed_union_members.ts`). Otherwise only the first
 * pass decides the types, because markers can change the result of a conditional type.
 *
 * **The standard library is pruned.** The cold compiler takes about 1 ms per KB of declarations, and the usual
 * lib.es2022 has 500 KB: more than 200 ms for a three-line file. But a global or a method that no source file mentions
 * cannot affect its types. So the declarations of TypeScript's library and of the web platform are embedded in chunks
 * (`declarations/library_chunks.ts`), and each program gets only the chunks that it mentions
 * (`declarations/standard_library.ts`): 12 KB for the three-line file, which then takes 70 ms. Interfaces keep enough
 * members to remain distinct types. The tests also read every fixture with the whole library, and compare.
 *
 * **Bun's and Node's declarations are loaded only when needed**, because they are a megabyte in size. The first attempt
 * treats everything that they declare as `any`. `any` in a signature is an error, so an attempt without that error did
 * not need them. Otherwise, or when a type might be derived from `any` without being `any` (`turnsAnyIntoMore`), a
 * second attempt loads them. They are embedded in the binary, so `Bun.file(path).text()` is a string on a machine with
 * nothing installed.
 *
 * **A file with an `@expand` tag also gets its generated declaration file** (`program/macro_declaration_path.ts`).
 * Nothing imports the properties that macros have added, so the reader adds a reference to that declaration file.
 *
 * **Results are cached.** `schema_cache.ts` stores a result with the hash of every file that was read and of the
 * declarations of other services. It also stores every failed path lookup, because a new file there could change how an
 * import resolves. Turned down: modification times in place of hashes. A checkout or a copy changes the times of
 * unchanged files, and an edit within the clock's resolution changes none. A cache hit loads no compiler and takes a
 * millisecond.
 *
 * **Macros embed the declarations** while Cell is built (`declarations/embed_declarations.ts`). So there is no
 * generated file in the repository, and no node_modules beside the binary.
 *
 * **Folders.** `program/` sets the compiler up, and `declarations/` has the embedded declaration files. `methods/`
 * reads exports and signatures, `convert/` types, and `constraints/` their comments. `constraint_recovery/` is the
 * second pass with markers.
 */
export { loadCompiler } from "./program/load_compiler.ts";
export { configFileOf } from "./program/find_tsconfig.ts";
export { expansionFileOf, isExpansionFile, mayHaveTags } from "./program/macro_declaration_path.ts";
export { sdkDeclaration } from "./declarations/sdk_declaration.ts";
export type { MethodOrigin } from "./methods/method_source.ts";
export { type FollowedImports, followImports } from "./program/follow_imports.ts";
export type { RemoteImports } from "./methods/remote_service_imports.ts";
export { loadCachedService, loadService, readService, readWithEvidence } from "./load_service_schema.ts";
export { macroImports } from "./program/bun_macro_imports.ts";
export { locate, type Problem, problemLines, SchemaErrors } from "./problems.ts";
export type { ReadResult } from "./read_program.ts";
export type { EventPlaces } from "./methods/read_events.ts";
export { type BunTsconfigOptions, bunTsconfigOptionsOf } from "./program/bun_tsconfig_options.ts";
export { loadRuntimeTypes } from "./declarations/bun_and_node_declarations.ts";
