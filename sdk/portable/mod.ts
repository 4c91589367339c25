/**
 * The module "cell" for programs that the binary does not run: Node, Bun, and the test runners of both. It is bundled into
 * the npm package (`lib/project/editor_setup/embed_sdk.ts`), and `cell test` loads the same bundle.
 *
 * Calls take the product's own RPC client, balancer and retries. Only finding and dialing an instance differ, because Node
 * has neither locks nor FFI (`lib/service/client/portable_client.ts`).
 * It reaches other nodes through a bridge that the agent starts (`lib/agent/socket_bridge`).
 *
 * Turned down: a second, smaller client, which would differ in every promise about retries; and a child process of the
 * binary as a proxy, which would double the time of a call.
 */
export { CellError } from "../../lib/base/mod.ts";
export { EventHandler, ResourceRequirements, ShardBy } from "../decorators.ts";
export { durable } from "../durable.ts";
export { event, mockEvent } from "./portable_event.ts";
export { keyedDatabase } from "./portable_keyed_database.ts";
export { macro } from "../macro.ts";
export { method } from "../method_options.ts";
export { mock } from "./mock.ts";
export { mockClock } from "./mock_clock.ts";
export { connect } from "./portable_connect.ts";
export { context, detached, provideContext, withContext } from "./mock_call_context.ts";
export { provideRuns } from "./test_runs.ts";
export { signal, sleep, step } from "../workflow.ts";
export { installTestModules } from "./test_import_resolver.ts";
