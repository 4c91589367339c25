import type { ProcessReading } from "../agent_api/mod.ts";
import { MS } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { countersOf } from "../server/mod.ts";
import { listInstances } from "../discovery/mod.ts";
import { usageOf } from "./service_processes.ts";

/** The timeout for each process, so that a hung one does not delay a reader that polls every second. */
const ANSWER_MS_MAX = 700 * MS;

/**
 * Asks every live process of this machine for its counters, and adds the kernel's figures. Sorted by service and number. The
 * agent's process counts once, for the agent.
 */
export async function readProcesses(): Promise<ProcessReading[]> {
  const found = await listInstances({ detail: "counters", withinMs: ANSWER_MS_MAX });
  const agentPid = found.find(({ service }) => service === NUCLEUS)?.pid;
  return found.flatMap(({ service, instance, pid, answer }) => {
    if (pid === undefined) return [];
    const used = pid === agentPid && service !== NUCLEUS ? undefined : usageOf(pid);
    const counters = answer === undefined ? null : countersOf(answer.stats);
    return [{ service, instance, pid, cpuMs: used?.cpuMs ?? null, memoryBytes: used?.memoryBytes ?? null, counters }];
  });
}
