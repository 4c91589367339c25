/**
 * The files that Cell writes into a user's project, so that editors, type checkers and Node know its modules.
 *
 * **`.cell/types`** (`declaration_files.ts`) lies at the root of a project: the nearest folder above a file with a tsconfig.json,
 * a package.json or a `.cell/types` (`project_folder.ts`).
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
 * **A project that exists** keeps its tsconfig.json. A `cell-env.d.ts` among its sources points to `.cell/types`
 * (`types_reference_file.ts`). For Node, `cell new` writes the module of the npm package into `node_modules/cell`
 * (`sdk_package.ts`). That module is embedded when Cell is built (`embed_sdk.ts`), and loaded on demand (`embedded_sdk.ts`).
 */
export * from "./declaration_files.ts";
export { projectFolder, typesFolder } from "./project_folder.ts";
export { type ProjectConfig, readProjectConfig } from "./read_tsconfig.ts";
export { provideSdk, writeSdkPackage } from "./sdk_package.ts";
export { POINTER_FILE, pointToTypes, setUpEditorTypes } from "./types_reference_file.ts";
