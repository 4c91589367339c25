/**
 * Clients of a service in other languages: one file each, typed, with nothing to install.
 *
 * **A client is a runtime and a few declarations.** The runtime speaks the protocol. It is ordinary source in its own
 * language, checked by that language's tools and embedded as text. The generator adds what depends on the schema. Turned
 * down: a runtime package per language, because generated code and the installed runtime drift apart.
 *
 * **The hard decisions are made once.** `modelOf` turns a schema into a `Model` (`intermediate_model.ts`). It follows references,
 * names the types that have no name, finds the cycles that need a pointer, and turns the server's own plan for each
 * union into tables. A language only spells that model; it never looks at a union's members to tell them apart.
 *
 * **Constraints are left to the server.** Patterns and lengths are JavaScript's, and six imitations would disagree. A
 * client checks that a value is of its type.
 *
 * **Schemas come from outside.** No name, literal or description can end the construct that it stands in: names pass
 * through `identifiers.ts`, and each language quotes its literals and escapes its comments.
 *
 * **The macros `codegen.*` write the types alone** (`built_in_macros.ts`), from the same model by the same printers. Only
 * Pydantic's model keeps constraints, because checking them is the purpose of that library.
 *
 * **Adding a language** is a folder that exports a `Language`, a line in `languages.ts`, and a program for the suite in
 * `test/project/clients`, which all languages pass. The suite also runs its example in `docs/services/clients.md`.
 */
export { builtInMacros, loadBuiltInMacro } from "./built_in_macros.ts";
export { generateClient, type GeneratedClient } from "./generate_client.ts";
export { isGenerated, packageOf } from "./generated_file_banner.ts";
export type { Language } from "./language.ts";
export { languageNamed, LANGUAGES } from "./languages.ts";
export type { Model, Operation, Parameter, Shape } from "./intermediate_model.ts";
export { modelOf } from "./build_intermediate_model.ts";
