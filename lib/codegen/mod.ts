/**
 * Generates clients of a service in other languages. Each is one typed file, with nothing to install.
 *
 * **A client is a runtime and a few declarations.** The runtime implements the protocol. It is ordinary source in its
 * own language, checked by that language's tools and embedded as text. The generator adds the code that depends on the
 * schema. Turned down: a runtime package per language, because generated code and the installed runtime drift apart.
 *
 * **The hard decisions are made once.** `modelOf` turns a schema into a `Model` (`model/`). It resolves
 * references, names anonymous types, finds the cycles that need a pointer, and turns the server's own decoding plan for
 * each union into tables. A language's generator only prints that model; it never works out how to distinguish a
 * union's members.
 *
 * **The server checks constraints.** Patterns and lengths have JavaScript's semantics, and six imitations would
 * disagree. A client checks only that a value has the right type.
 *
 * **A record carries a newer release's fields** back to the service that sent them (`model/carriers.ts`). Each runtime
 * keeps them where a copy of the record takes them along, and where neither JSON nor a log shows them.
 *
 * **Schemas are untrusted input.** No name, literal or description can inject code: names pass through
 * `model/identifiers.ts`, and each language quotes its literals and escapes its comments.
 *
 * **The macros `codegen.*` generate only the types** (`built_in_macros.ts`), with the same model and the same printers.
 * Only the Pydantic models keep constraints, because checking them is the purpose of that library. The client for
 * microcontrollers reads them too, for the sizes of its arrays.
 *
 * **The parts.** Each imports only parts that stand above it in this list.
 *
 *     model/        the model of a schema, and what the printers share
 *     node_bundle/  bundles the module "cell" for Node
 *     json_schema/  JSON Schema, which the gateway's OpenAPI document uses too
 *     typescript/   the TypeScript client
 *     python/       the Python client, dataclasses and Pydantic models
 *     go/           the Go client and models
 *     rust/         the Rust client and models
 *     java/         the Java client and models
 *     c/            the C client and models, and the client for microcontrollers
 *
 * **To add a language**, add a folder that exports a `Language`, a line in `languages.ts`, and a program for the suite
 * in `test/project/clients`, which all languages pass. The suite also runs the language's example in
 * `docs/services/clients.md`.
 */
export { builtInMacros, loadBuiltInMacro } from "./built_in_macros.ts";
export { DEFAULT_BOUNDS, type EmbeddedBounds, embeddedBoundsOf, embeddedC, VALUE_BYTES_MAX } from "./c/mod.ts";
export { generateClient, type GeneratedClient } from "./generate_client.ts";
export { isGenerated, packageOf } from "./generated_file_banner.ts";
export { type Language, type Model, modelOf, type Operation, type Parameter, type Shape } from "./model/mod.ts";
export { languageNamed, LANGUAGES } from "./languages.ts";
