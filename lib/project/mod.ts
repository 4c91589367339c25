/**
 * A folder of services as its author sees it: the files that editors and type checkers need, and the commands that make
 * them.
 *
 * **`.cell/types`** lies at the root of a project (the nearest folder above a file with a tsconfig.json, a package.json
 * or a `.cell/types`):
 *
 *     .cell/types/cell.d.ts           the module "cell"
 *     .cell/types/cell.mocks.d.ts     the module "cell/test"
 *     .cell/types/NAME.d.ts           the module "cell:NAME" as it was at the last check
 *     .cell/types/NAME.schema.json    the schema that the declaration was made from
 *     .cell/types/FILE.expand.d.ts    the properties that macros add to the types of a file (lib/project/macros)
 *     .cell/types/node_modules/       types of the runtime (console, Bun, node:*), where the project has none of its own
 *
 * They are plain files with ambient modules, which every editor reads without a plugin. Turned down: a language-service
 * plugin, which must be installed; and one generated file for everything, because two checks at once would overwrite
 * each other's services. A project may commit them: `cell check --offline` needs nothing else.
 *
 * **A check is two checks.** The schema reader finds types that cannot cross the wire. The type checker inside the
 * binary finds everything else, calls of other services included, because their declarations are written from the live
 * schemas just before. It runs as a child process on a configuration that extends the user's own: the options are those
 * of the user's editor, the files are those that were asked for.
 * The checker is TypeScript 7, so options of TypeScript 5 are translated (`checker_options.ts`).
 *
 * **A project that exists** keeps its tsconfig.json. A `cell-env.d.ts` among its sources points to `.cell/types`
 * (`editor_types.ts`). For Node, `cell new` writes the module of the npm package into `node_modules/cell`, and `cell test`
 * has the runtime's test runner preload the same module (`client_package.ts`, `test_run.ts`).
 *
 * **Invariants.** Nothing that a user wrote is ever overwritten. A file whose content would not change is not touched,
 * so that editors do not check again for nothing.
 */
export { checkFiles, type CheckReport } from "./check_files.ts";
export { createService } from "./create.ts";
export { recordServices } from "./declarations.ts";
export { projectFolder } from "./folder.ts";
export { showToEditors } from "./show_to_editors.ts";
export { isFile, schemaOf, type SchemaSource } from "./reference.ts";
export { type Problem } from "./problem.ts";
export { testCommand } from "./test_run.ts";
