/**
 * The module that user code gets for `import ... from "cell"`. `cell.d.ts` declares it for editors and for the schema
 * reader. This file implements it, and a test checks that the two agree. There is one instance of it in a process,
 * inside the binary: a module that lies anywhere on the disk gets the same classes that the server and the clients use,
 * so `error instanceof CellError` holds wherever the error was made.
 *
 * Programs that the binary does not run get the same surface from the npm package (`portable/`).
 *
 * Turned down: an SDK that services have to install, and putting `context` into every function's parameters (a
 * signature lists only the arguments that the caller passes).
 */
export { connect } from "./connect.ts";
export { context } from "./call_context.ts";
export { EventHandler, ResourceRequirements, ShardBy } from "./decorators.ts";
export { detached } from "../lib/rpc/mod.ts";
export { durable } from "./durable.ts";
export { event } from "./event.ts";
export { keyedDatabase } from "./keyed_database.ts";
export { macro } from "./macro.ts";
export { method } from "./method_options.ts";
export { signal, sleep, step } from "./workflow.ts";
export { CellError } from "../lib/base/mod.ts";
