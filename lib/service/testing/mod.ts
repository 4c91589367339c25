/**
 * Helpers for the tests of this module: a home of its own for each test, services that are served by the test itself,
 * instances that are processes to be killed, and a compiled program that runs files as `cell run` does, without the
 * command line around it.
 */
export { type InstanceProcess, InstanceProcesses } from "./instance_process.ts";
export { TestHome } from "./test_home.ts";
export { CellRunLauncher } from "./cell_run_launcher.ts";
export { schemaOf, serveHandlers, serveInstance, type TestMethods } from "./serve_handlers.ts";
export { asLimitedPerson } from "./as_limited_person.ts";
