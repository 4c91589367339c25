/**
 * A user's sources: the commands that work in a folder of services before `lib/package` packs them.
 *
 * **The parts.** Each imports only parts that stand above it in this list.
 *
 *     build/         runs `[cell] build`, once or for each platform of the nodes
 *     editor_setup/  writes the files that editors, type checkers and Node need in the project
 *     app/           an application: a folder of services that are deployed together
 *     check/         `cell check`: reads the schemas and checks the types
 *     macros/        `cell expand`: runs the macros that tags in the sources name
 *
 * `create_service.ts` is `cell new`, with the files of `--app` in `app_template.ts`. `test_command.ts` is `cell test`.
 * `cell test` has the runtime's test runner preload the same module "cell" that `cell new` writes for Node.
 * `resolve_schema_argument.ts` gets the schema of whatever a user names: a file, a schema document or a running
 * service.
 *
 * This file exports only what the commands new, check and test need, and `schemaOf`. Import `build/`, `app/` and
 * `macros/` through their own `mod.ts`, so that a deploy does not load the rest.
 *
 * **Invariants.** `cell new`, `cell check` and `cell test` never overwrite what a user wrote; `macros/` states its own rule.
 * A file whose content would not change is not touched, so that editors do not check again for nothing.
 */
export { checkFiles, type CheckOptions, type CheckReport, type Problem } from "./check/mod.ts";
export { createApp, type CreatedService, createEditorSettings, createService } from "./create_service.ts";
export { recordServices } from "./editor_setup/mod.ts";
export { isFile, schemaOf, type SchemaSource } from "./resolve_schema_argument.ts";
export { testCommand } from "./test_command.ts";
