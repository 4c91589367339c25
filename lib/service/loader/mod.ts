/**
 * Loads a user's source file. `readSourceSchema` reads its types, `runtime_tsconfig.ts` and `compile_plugin.ts` apply its
 * compiler options, `virtual_modules.ts` provides "cell" and "cell:NAME", and `importFile` runs it and explains a failure.
 *
 * **Importing "cell:NAME" connects later.** A plugin of the runtime resolves "cell" and "cell:NAME", also inside the
 * compiled binary and for files anywhere on the disk. The exports come from the schema that the importer was compiled
 * against (`.cell/types/NAME.schema.json`), else from the schema that NAME has now, else from the names that the source
 * uses. So NAME need not run when it is imported, and two services may import each other. Calls carry the genes of that
 * schema, and a server that has changed says what differs. With names only, the first call fetches the schema, and the
 * module's namespace has a function for any other name, too (`open_namespace.ts`). So a package always starts.
 *
 * **Threads** get the same modules and compiler options from a module that each of them loads first (`worker_threads.ts`).
 *
 * **Types are read in a child process**, unless the schema is cached, which costs a few milliseconds. Loaded here, the
 * compiler would keep tens of megabytes for as long as the service lives.
 */
export { compilePlugin, looseMetadataPlugin } from "./compile_plugin.ts";
export { type Exports, importFile, SLOW_IMPORT_MS } from "./import_file.ts";
export { cacheSchema, readSourceSchema } from "./read_source_schema.ts";
export { resolveSourceFile } from "./resolve_source_file.ts";
export { setRuntimeOptions, tsconfigText } from "./runtime_tsconfig.ts";
export { scanImports } from "./scan_imports.ts";
export { aliasOf, installedModules, installModules } from "./virtual_modules.ts";
export { initializeThread, passModulesToThreads } from "./worker_threads.ts";
