/**
 * What the tests of the agent share: a machine on which an agent runs, calls that go on while something happens, and what
 * the kernel says about processes.
 */
export { Load, type LoadOptions } from "./call_load.ts";
export { NodeMachine } from "./machine_with_agent.ts";
export { childrenOf, factsOf, HAS_PROC, isAlive, openFile, privateBytesOf, zombiesOf } from "./process_info.ts";
export { RUN_SEED as SEED } from "../../../lib/base/testing/run_seed.ts";
