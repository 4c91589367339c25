/**
 * Runs a file as `cell run` does. `runFile` loads it, and serves it if it exports functions; any other file is a script
 * (`script_mode.ts`). `handlersOf` finds the function behind each method, with the options that `method(...)` has given it
 * (`method_options.ts`).
 */
export { handlersOf } from "./method_handlers.ts";
export { keyedMethod, noteKeyedDatabase } from "./keyed_method.ts";
export { addMethodOptions, assertOptions, methodOptionsOf, setMethodOptions } from "./method_options.ts";
export { readSchema, runFile } from "./run_file.ts";
export { assertRunnable, serveDefaultExport } from "./script_mode.ts";
export {
  declareSignal,
  openTestEngine,
  provideTestRuns,
  runSleep,
  runStep,
  workflowMethod,
} from "./workflow_method.ts";
