import { CellError, SECOND } from "../../lib/base/mod.ts";
import { askReports } from "../../lib/deploy/verification/mod.ts";
import type { KeptService, ServiceStatus } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent, findKept, isAbsent } from "../../lib/service/agent_client/mod.ts";
import { connectService } from "../../lib/service/mod.ts";
import type { Condition } from "./condition.ts";
import { assertKeptNotUndone, assertNotUndone } from "./undone_deploy.ts";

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
      const readiness = await readinessOf(service);
      if (readiness?.obstacle !== undefined) return readiness.obstacle;
      if (!readiness?.isAsleep) await expectAnswer(service);
      return undefined;
    },
  };
}

/** Undefined for a service that this node does not supervise: it is under `cell run`, on another node, or unknown. */
async function readinessOf(service: string): Promise<Readiness | undefined> {
  try {
    await using agent = await connectToAgent();
    const kept = await findKept(agent, service);
    if (kept !== null) {
      const readiness = await withCrashes(keptReadiness(kept), agent, service, "cluster");
      if (readiness.obstacle === undefined) await assertKeptNotUndone(agent, kept);
      return readiness;
    }
    const deployed = (await agent.status()).services.find(({ name }) => name === service);
    const readiness = deployed && await withCrashes(deployedReadiness(deployed), agent, service, "node");
    if (readiness !== undefined && readiness.obstacle === undefined) await assertNotUndone(agent, service);
    return readiness;
  } catch (error) {
    if (isAbsent(error)) return undefined;
    throw error;
  }
}

/** A process that ends soon after each start looks ready between its crashes. */
async function withCrashes(
  readiness: Readiness,
  agent: AgentClient,
  service: string,
  where: "node" | "cluster",
): Promise<Readiness> {
  if (readiness.obstacle !== undefined || readiness.isAsleep) return readiness;
  const { reports } = await askReports(agent, [{ service, where }], performance.now());
  const crash = reports.flatMap(({ crashes }) => crashes).find((one) => one.isRepeating && one.sidecar === undefined);
  return { ...readiness, obstacle: crash && `it keeps crashing: ${crash.reason}. See cell logs ${service}` };
}

/** The readiness of a service of the cluster. */
export function keptReadiness(
  kept: Pick<KeptService, "name" | "isStopped" | "isRollingOut" | "release" | "wanted" | "up" | "problems">,
): Readiness {
  const { name, wanted, up, problems } = kept;
  const obstacle = (): string | undefined => {
    if (kept.isStopped) return stoppedText(name);
    if (kept.release === null) return `its first release has failed. See cell logs ${name}`;
    if (up < wanted) return [`${up} of ${wanted} instances answer`, ...problems].join("; ");
    return kept.isRollingOut ? "a release is still rolling out" : undefined;
  };
  return { obstacle: obstacle(), isAsleep: wanted === 0 };
}

/** The readiness of a service that is deployed on this node alone. */
export function deployedReadiness({ name, state, reason, releases }: ServiceStatus): Readiness {
  const obstacle = (): string | undefined => {
    if (state === "stopped") return stoppedText(name);
    if (state !== "up" && state !== "idle") {
      return `it is ${state}${reason ? `: ${reason}` : ""}. See cell logs ${name}`;
    }
    return releases.some(({ role }) => role === "candidate") ? "a release is still rolling out" : undefined;
  };
  return { obstacle: obstacle(), isAsleep: state === "idle" };
}

function stoppedText(service: string): string {
  return `it is stopped. cell restart ${service} starts it`;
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
