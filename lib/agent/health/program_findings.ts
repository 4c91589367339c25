import { answerWithin, SECOND } from "../../base/mod.ts";
import { socketFile } from "../../host/home/mod.ts";
import { treeRootOf } from "../../host/sys/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { type ProgramReport, programReportIn } from "../../service/proxy_protocol/mod.ts";
import type { InstanceStatus } from "../../service/agent_api/mod.ts";
import { ping } from "../process/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";

/** How long `cell health` waits for an instance's report. */
const ANSWER_MS_MAX = 1 * SECOND;

/** The problems that instances report about their programs. */
export interface ProgramFindings {
  /** One for each instance whose health check fails. */
  readonly failing: KnownFinding[];
  /** One for each service whose program listens beyond loopback. */
  readonly exposed: KnownFinding[];
  /** The reports themselves, by instance. */
  readonly programs: ReadonlyMap<string, ProgramReport>;
}

/** Asks the instances that run an external program for their reports. Returns them by instance. */
export async function programReports(instances: readonly InstanceStatus[]): Promise<Map<string, ProgramReport>> {
  // On Linux, ask only the workers that run an external program. Other platforms cannot identify those workers, so all
  // instances are asked.
  const asked = instances.filter(({ pid }) =>
    pid !== null && (process.platform !== "linux" || treeRootOf(pid)?.pid === pid)
  );
  return new Map(await Promise.all(asked.map(async ({ instance }) => [instance, await reportOf(instance)] as const)));
}

/** Collects the problems that instances report about the external programs that they run. */
export async function programFindings(instances: readonly InstanceStatus[]): Promise<ProgramFindings> {
  const programs = await programReports(instances);
  const reports = instances.filter(({ instance }) => programs.has(instance))
    .map((one) => ({ ...one, ...programs.get(one.instance)! }));
  return {
    programs,
    failing: reports.flatMap(({ service, instance, problem, maintenanceMs }): KnownFinding[] => {
      if (problem === undefined) return [];
      const about = { service, subject: instance };
      return maintenanceMs === undefined
        ? [{ code: "health-check-failing", ...about, text: `${instance} fails its health check: ${problem}` }]
        : [{ code: "program-unavailable", ...about, text: `${instance} is unavailable, and runs on: ${problem}` }];
    }),
    exposed: [...Map.groupBy(reports, ({ service }) => service)].flatMap(([service, own]): KnownFinding[] => {
      const addresses = own.flatMap(({ exposed }) => exposed).join(", ");
      const text = `it listens at ${addresses}, where other machines reach it without [cell.access]. ` +
        "Have it listen at $HOST, which is 127.0.0.1";
      return addresses === "" ? [] : [{ code: "program-exposed", service, text }];
    }),
  };
}

async function reportOf(instance: string): Promise<ProgramReport> {
  const asked = outsideCalls(() => ping(socketFile(instance)));
  return programReportIn((await answerWithin(asked, ANSWER_MS_MAX).catch(() => undefined))?.hello);
}
