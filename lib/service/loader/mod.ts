/**
 * Loads a user's source file. `readSourceSchema` reads its types, `runtime_tsconfig.ts` and `compile_plugin.ts` apply
 * its compiler options, `virtual_modules.ts` provides "cell" and "cell:NAME", and `importFile` runs it and explains a
 * failure.
 *
 * **Importing "cell:NAME" does not connect yet.** A runtime plugin resolves "cell" and "cell:NAME", even inside the
 * compiled binary and for files anywhere on the disk. The exports come from the schema that the importer was compiled
 * against (`.cell/types/NAME.schema.json`), else from NAME's current schema, else from the names that the source uses.
 * So NAME need not run when it is imported, and two services may import each other. Calls carry the genes (signature
 * hashes) of that schema, and a server that has changed reports the differences. With names only, the first call
 * fetches the schema, and the module's namespace has a function for any other name too (`open_namespace.ts`). So a
 * package always starts.
 *
 * **Threads** get the same modules and compiler options from a module that each of them preloads (`worker_threads.ts`).
 *
 * **Types are read in a child process**, because the compiler would otherwise hold tens of megabytes for the life of
 * the service. A cached schema needs no child, and loads in a few milliseconds.
 */
export { bundlerMode, compilePlugin, looseMetadataPlugin } from "./compile_plugin.ts";
export { type Exports, importFile, SLOW_IMPORT_MS } from "./import_file.ts";
export { cacheSchema, readSourceSchema } from "./read_source_schema.ts";
export { resolveSourceFile } from "./resolve_source_file.ts";
export { setRuntimeOptions, tsconfigText } from "./runtime_tsconfig.ts";
export { explainUnknownServices } from "./explain_unknown_service.ts";
export { scanImports } from "./scan_imports.ts";
export { aliasOf, installedModules, installModules, type ModulesOptions } from "./virtual_modules.ts";
export { initializeThread, passModulesToThreads } from "./worker_threads.ts";
