import type {
  AgentMethods,
  Finding,
  InstanceStatus,
  ProcessReading,
  ServiceStatus,
} from "../../service/agent_api/mod.ts";
import { readProcesses } from "../../service/inspect/mod.ts";
import { takeFinalCounters } from "../../service/mod.ts";

/** The part of a report that a node's agent gives. */
export interface Deployed {
  readonly services: readonly ServiceStatus[];
  readonly instances: readonly InstanceStatus[];
  readonly findings: readonly Finding[];
}

/** The result of polling one node: its services, instances, findings and process counters. */
export interface NodeReport extends Deployed {
  readonly readings: readonly ProcessReading[];
}

/** The `Deployed` of a node without an agent. */
export const NOTHING_DEPLOYED: Deployed = { services: [], instances: [], findings: [] };

/**
 * How much to ask a node for. "counts" is enough for graphs and totals. It omits the findings, for which the
 * agent must call its built-in services.
 */
export type ReportDetail = "full" | "counts";

/** Asks an agent for its services, instances and findings. */
export async function askDeployed(agent: AgentMethods, detail: ReportDetail): Promise<Deployed> {
  const [{ services }, instances, findings] = await Promise.all([
    agent.status(),
    agent.instances(),
    detail === "full" ? agent.findings() : [],
  ]);
  return { services, instances, findings };
}

/** This machine's live processes, and the ones that have ended since the last poll. */
export async function readHere(): Promise<{ live: ProcessReading[]; ended: ProcessReading[] }> {
  const live = await readProcesses();
  const ended = takeFinalCounters();
  // Skip a live reading until the next poll if an ended process has the same name and pid. That happens when a built-in
  // service restarts inside the agent's process.
  const hasEnded = (one: ProcessReading) =>
    ended.some(({ instance, pid }) => instance === one.instance && pid === one.pid);
  return { live: live.filter((one) => !hasEnded(one)), ended };
}
