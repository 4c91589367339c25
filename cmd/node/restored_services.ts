import { rmSync } from "node:fs";
import {
  isFinishedByAgent,
  lacksData,
  type PlannedService,
  readRestoreRecord,
  restoreRecordFile,
} from "../../lib/backup/cluster/restore/mod.ts";
import { usedServicesOf } from "../../lib/agent/supervisor/mod.ts";
import { CellError, holdsWithin, MINUTE, MS, pollWithin, SECOND, toCellError } from "../../lib/base/mod.ts";
import { findService } from "../../lib/deploy/rollout/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import type { ServiceOutcome } from "../restore/restore_text.ts";
import { withWaitingUsers } from "../restore/waiting_users.ts";
import { upCondition } from "../wait/up_condition.ts";

/** A database may have an image to unpack, and a long log to replay. */
const START_MS_MAX = 5 * MINUTE;
/** Members that run find the restored node within this time. */
const MEMBERS_MS_MAX = 45 * SECOND;
/** A service that keeps failing gets this time, in which the services that it needs may come up. */
const FAILING_MS_MAX = 20 * SECOND;
const POLL_MS = 500 * MS;

/** Waits for the services of the home's unfinished restore, and then deletes its record. The agent must run. */
export async function awaitRestoredServices(): Promise<ServiceOutcome[]> {
  const { plan, isDrill = false } = readRestoreRecord() ?? {};
  if (plan === undefined) throw new CellError("FAILED_PRECONDITION", "no restore is under way in this home");
  await using agent = await connectToAgent();
  // A drill has gone on without the other members.
  const isAlone = isDrill || plan.members.length === 0;
  const outcomes = await Promise.all(
    plan.services.filter(({ isRemoved }) => !isRemoved).map((service) => awaitService(agent, service, isAlone)),
  );
  const isFinished = (): boolean => {
    const record = readRestoreRecord();
    return record !== undefined && isFinishedByAgent(record);
  };
  if (await holdsWithin(FAILING_MS_MAX, isFinished, { intervalMs: POLL_MS })) rmSync(restoreRecordFile());
  const usedBy = new Map<string, string[]>();
  for (const { name } of outcomes.filter(({ state }) => state === "down")) {
    const release = (await agent.kept(name))?.releases[0];
    if (release !== undefined) usedBy.set(name, usedServicesOf(release.package));
  }
  return withWaitingUsers(outcomes, usedBy);
}

async function awaitService(agent: AgentClient, service: PlannedService, isAlone: boolean): Promise<ServiceOutcome> {
  const { name } = service;
  if (isAlone && lacksData(service)) return { name, state: "down", reason: "it waits for its data" };
  const startMs = performance.now();
  let failingSinceMs: number | undefined;
  const look = async (): Promise<ServiceOutcome> => {
    const here = (await agent.status()).services.find((one) => one.name === name);
    if ((await findService(agent, name))?.isStopped) return { name, state: "stopped", reason: null };
    const reason = await upCondition(name).obstacle().catch((error: unknown) => toCellError(error).message);
    if (reason === undefined) return { name, state: "up", reason: null };
    if (here?.state === "down") failingSinceMs ??= performance.now();
    if (here?.state === "up") failingSinceMs = undefined;
    // With other members, it is enough that this node's share runs.
    if (!isAlone && here?.state === "up" && here.up > 0) return { name, state: "up", reason: null };
    if (failingSinceMs !== undefined) return { name, state: "down", reason: here?.reason ?? reason };
    return { name, state: isAlone ? "down" : "waits", reason };
  };
  const isFinal = ({ state }: ServiceOutcome): boolean => {
    if (state === "waits") return performance.now() - startMs > MEMBERS_MS_MAX;
    return state !== "down" || performance.now() - (failingSinceMs ?? Infinity) > FAILING_MS_MAX;
  };
  return await pollWithin(START_MS_MAX, look, isFinal, { intervalMs: POLL_MS });
}
