/** A service is up again after a failed deploy, but a script that waits for it means the release that it has deployed. */
import { CellError, OutcomeError } from "../../lib/base/mod.ts";
import { isOwn } from "../../lib/deploy/rollout/mod.ts";
import type { HistoryEntry, KeptService } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, answeringMembers, askNodes } from "../../lib/service/agent_client/mod.ts";
import { EXIT } from "../command/exit_code.ts";

/** The entries with which a user moves on from a failed release. */
const LATER_KINDS: readonly string[] = ["deploy", "rollback", "secret", "change"];

/** A node repeats the failure of its own service to each follower, until somebody moves on. */
async function assertOwnNotUndone(agent: AgentClient, service: string): Promise<void> {
  try {
    await Array.fromAsync(agent.follow(service));
  } catch (error) {
    if (!(error instanceof CellError) || error.code !== "ABORTED") throw error;
    throw undoneError(service, error.message);
  }
}

/**
 * Throws OutcomeError if the last change of a settled service was undone. Its record names a failed release until the
 * next one, so the nodes' histories tell whether somebody has moved on.
 */
export async function assertNotUndone(agent: AgentClient, kept: KeptService): Promise<void> {
  const { name: service, undone } = kept;
  if (isOwn(kept)) return await assertOwnNotUndone(agent, service);
  if (undone === null) return;
  const members = answeringMembers(await agent.members());
  const answers = await askNodes(members, (other) => other.history({ service }));
  if (answers.some(({ value = [] }) => hasMovedOn(value, undone.release))) return;
  throw undoneError(service, `release ${undone.release} on ${undone.node}: ${undone.reason}`);
}

function hasMovedOn(entries: readonly HistoryEntry[], release: number): boolean {
  const failure = entries.findLastIndex((entry) => entry.kind === "undone" && entry.release === release);
  return failure >= 0 &&
    entries.slice(failure).some(({ kind, isObserved }) => LATER_KINDS.includes(kind) && !isObserved);
}

function undoneError(service: string, why: string): OutcomeError {
  const advice = "The earlier release runs. Deploy a repair, or the earlier code";
  return new OutcomeError(`the last change of ${service} failed and was undone: ${why}\n${advice}`, EXIT.failed);
}
