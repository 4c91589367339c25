/**
 * What the tests of the compiled binary share: a machine of its own for each test, and conditions to wait for instead of
 * time to pass.
 */
export { TestCluster } from "./cluster.ts";
export { ClusterNode, type ClusterNodeOptions, QUICK_HEARTBEAT } from "./cluster_node.ts";
export { COMMAND, CommandMachine } from "./cli_test_machine.ts";
export { killHomeProcesses, processesOf } from "./kill_home_processes.ts";
export { BINARY, type CommandOptions, Machine } from "./isolated_machine.ts";
export { type LineQuality } from "./delay_relay.ts";
export { Lan, type LanHost } from "./emulated_lan.ts";
export { startLanCluster, untilOnLan } from "./lan_cluster.ts";
export { Wan, whyNoWan } from "./emulated_wan.ts";
export {
  ADDRESSES,
  type HomeMachine,
  INTERNET_ADDRESS,
  SECOND_VPS_ADDRESS,
  TRANSLATED_VPS_ADDRESS,
  VPS_IPV6_ADDRESS,
} from "./home_network.ts";
export { asNormalUser, HomeStage, type HomeStageOptions, whyNoHomeStage } from "./home_stage.ts";
export { whyNoLan, whyNoRouter } from "./network_namespaces.ts";
export { Running } from "./running_process.ts";
export { type Finished } from "./run_to_end.ts";
export { shareFolder } from "./shared_folder.ts";
export { until, untilAnswered } from "./until.ts";
export { lacksSsh, SshServer } from "./ssh_server.ts";
