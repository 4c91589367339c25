/**
 * The cases, in the order of a first look: how it starts, how fast it answers, how much it does, the same over
 * shared memory, what it costs at rest; then
 * what an agent adds: waking, deploying, a crowd, and what may happen to instances without a caller noticing.
 * Each has its file; what a case starts as a process of its own lies in `baselines/` (the least that Bun can do), `load/`
 * (our client) and `peers/` (other frameworks). A case asks for nothing that a user would not have: the compiled
 * executable, a service file, and the client that a service gets.
 */
import type { Case } from "../harness/mod.ts";
import { CLIENT_CASES } from "./clients/mod.ts";
import { CLUSTER_CASES } from "./cluster/mod.ts";
import { codec } from "./codec.ts";
import { commandLine } from "./cli_call_latency.ts";
import { CONSENSUS_CASES } from "./consensus/mod.ts";
import { DATA_CASES } from "./data/mod.ts";
import { crowd } from "./many_idle_instances.ts";
import { dashboard } from "./dashboard_delay_and_cost.ts";
import { deployApp } from "./deploy_app.ts";
import { deployLarge } from "./deploy_large.ts";
import { deploy } from "./deploy.ts";
import { DHT_CASES } from "./dht/mod.ts";
import { discovery } from "./dns_discovery.ts";
import { delays } from "./delays.ts";
import { events } from "./events.ts";
import { firstCall } from "./time_to_first_call.ts";
import { FLEET_CASES } from "./fleet/mod.ts";
import { gateway } from "./gateway.ts";
import { idle } from "./idle.ts";
import { idleMachine } from "./idle_machine.ts";
import { IMAGE_CASES } from "./images/mod.ts";
import { logSearch } from "./log_search.ts";
import { macros } from "./macros.ts";
import { kill, scale, swap } from "./swap_scale_kill_failures.ts";
import { node } from "./node_client_latency.ts";
import { PEER_CASES } from "./competitors/mod.ts";
import { QUIC_CASES } from "./quic/mod.ts";
import { registrySearch } from "./registry_search.ts";
import { registryInstall } from "./registry_install.ts";
import { registryPeers } from "./registry_slow_peer.ts";
import { ROUTING_CASES } from "./routing/mod.ts";
import { sandbox } from "./sandbox.ts";
import { save } from "./saved_change.ts";
import { SCALING_CASES } from "./autoscaling/mod.ts";
import { SHM_CASES } from "./shm/mod.ts";
import { shop } from "./shop/mod.ts";
import { start } from "./cli_startup_time.ts";
import { throughput } from "./throughput.ts";
import { traces } from "./tracing_overhead.ts";
import { TRAFFIC_CASES } from "./traffic/mod.ts";
import { udp } from "./udp.ts";
import { unixLatency } from "./unix_latency.ts";
import { VIVALDI_CASES } from "./vivaldi/mod.ts";
import { WEB_CASES } from "./web/mod.ts";
import { wake } from "./cold_start.ts";

export const CASES: readonly Case[] = [
  start,
  firstCall,
  commandLine,
  unixLatency,
  node,
  ...CLIENT_CASES,
  throughput,
  ...SHM_CASES,
  ...QUIC_CASES,
  ...PEER_CASES,
  codec,
  idle,
  idleMachine,
  wake,
  deploy,
  deployApp,
  deployLarge,
  save,
  macros,
  sandbox,
  ...IMAGE_CASES,
  crowd,
  swap,
  scale,
  kill,
  ...ROUTING_CASES,
  ...VIVALDI_CASES,
  ...SCALING_CASES,
  ...CLUSTER_CASES,
  ...FLEET_CASES,
  ...TRAFFIC_CASES,
  ...CONSENSUS_CASES,
  ...DATA_CASES,
  events,
  delays,
  discovery,
  traces,
  logSearch,
  gateway,
  ...WEB_CASES,
  shop,
  dashboard,
  udp,
  ...DHT_CASES,
  registrySearch,
  registryInstall,
  registryPeers,
];
