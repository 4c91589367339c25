/** The cost of strong consistency: for a client of three members, beside etcd, and then for each part of one member. */
import type { Case } from "../../harness/mod.ts";
import { calls } from "./read_write_performance.ts";
import { failover } from "./failover.ts";
import { log } from "./log_write_speed.ts";
import { machine } from "./state_machine_speed.ts";
import { memory } from "./memory.ts";
import { open } from "./store_open_time.ts";
import { restart } from "./full_restart_time.ts";

export { EtcdGroup } from "./etcd_group.ts";
export { until } from "./store_group_interface.ts";

export const CONSENSUS_CASES: readonly Case[] = [calls, failover, restart, memory, log, open, machine];
