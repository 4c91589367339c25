import { CellError, SECOND } from "../../lib/base/mod.ts";
import { findService } from "../../lib/deploy/rollout/mod.ts";
import { askReports } from "../../lib/deploy/verification/mod.ts";
import type { KeptService } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, ifAgentRuns } from "../../lib/service/agent_client/mod.ts";
import { connectService } from "../../lib/service/mod.ts";
import type { Condition } from "./condition.ts";
import { assertNotUndone } from "./undone_deploy.ts";

const ANSWER_MS_MAX = 2 * SECOND;

/** The part of a service's status that says whether it is up. */
export interface Readiness {
  readonly obstacle: string | undefined;
  /** The service has no instance by design, and the next call starts one. */
  readonly isAsleep: boolean;
}

/**
 * All wanted instances of a service run, no roll-out is under way, and one instance answers. The answer is needed
 * because the agent counts the instances of a dead node for a few more seconds. The check throws if the service's last
 * deploy was undone.
 */
export function upCondition(service: string): Condition {
  return {
    text: `${service} is up`,
    async obstacle() {
      const readiness = await ifAgentRuns((agent) => readinessOf(agent, service));
      if (readiness?.obstacle !== undefined) return readiness.obstacle;
      if (!readiness?.isAsleep) await expectAnswer(service);
      return undefined;
    },
  };
}

/** Undefined for a service that this node does not supervise: it is under `cell run`, on another node, or unknown. */
async function readinessOf(agent: AgentClient, service: string): Promise<Readiness | undefined> {
  const kept = await findService(agent, service);
  if (kept === null) return undefined;
  const readiness = await withCrashes(keptReadiness(kept), agent, kept);
  if (readiness.obstacle === undefined) await assertNotUndone(agent, kept);
  return readiness;
}

/** A process that ends soon after each start looks ready between its crashes. */
async function withCrashes(readiness: Readiness, agent: AgentClient, kept: KeptService): Promise<Readiness> {
  const { name: service } = kept;
  if (readiness.obstacle !== undefined || readiness.isAsleep) return readiness;
  const { reports } = await askReports(agent, [service], performance.now());
  const crash = reports.flatMap(({ crashes }) => crashes).find((one) => one.isRepeating && one.sidecar === undefined);
  return { ...readiness, obstacle: crash && `it keeps crashing: ${crash.reason}. See cell logs ${service}` };
}

/** The readiness of a deployed service. */
export function keptReadiness(
  kept: Pick<KeptService, "name" | "isStopped" | "isRollingOut" | "release" | "wanted" | "up" | "problems">,
): Readiness {
  const { name, wanted, up, problems } = kept;
  const obstacle = (): string | undefined => {
    if (kept.isStopped) return `it is stopped. cell restart ${name} starts it`;
    if (kept.release === null) return `its first release has failed. See cell logs ${name}`;
    if (up < wanted) return [`${up} of ${wanted} instances answer`, ...problems].join("; ");
    return kept.isRollingOut ? "a release is still rolling out" : undefined;
  };
  return { obstacle: obstacle(), isAsleep: wanted === 0 };
}

async function expectAnswer(service: string): Promise<void> {
  try {
    await using remote = await connectService(service, { timeoutMs: ANSWER_MS_MAX });
    await remote.schema();
  } catch (error) {
    // A service that refuses the command line in `[cell.access]` has answered all the same.
    if (!(error instanceof CellError) || error.code !== "PERMISSION_DENIED") throw error;
  }
}
