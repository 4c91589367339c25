/**
 * Bundles a service's code, and finds the code that a bundle would break.
 * `bun_macros/` runs Bun's macros in a child process.
 */
export { serveMacroRun } from "./bun_macros/bundler_child.ts";
export { macroFailuresOfTests, throwMacroFailure } from "./bun_macros/explain_failure.ts";
export { bundle, bundledFiles } from "./bundle.ts";
export * from "./import_graph.ts";
export { killProcessGroup } from "./kill_process_group.ts";
export { locationDependence, SCRIPT_NAME } from "./location_dependence.ts";
export { workingPathWarnings } from "./relative_path_warnings.ts";
export { renamesOwnCode } from "./renamed_identifiers.ts";
export { commonFolder } from "./source_map.ts";
