/**
 * What the tests of the compiled binary share: a machine of its own for each test, and conditions to wait for instead of
 * time to pass.
 */
export { TestCluster } from "./cluster.ts";
export { ClusterNode, type ClusterNodeOptions } from "./cluster_node.ts";
export { COMMAND, CommandMachine } from "./cli_test_machine.ts";
export { killHomeProcesses, processesOf } from "./kill_home_processes.ts";
export { BINARY, type CommandOptions, Machine } from "./isolated_machine.ts";
export { Lan, type LanHost, whyNoLan, whyNoRouter } from "./emulated_lan.ts";
export { Running } from "./running_process.ts";
export { type Finished } from "./run_to_end.ts";
export { until } from "./until.ts";
