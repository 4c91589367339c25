import type { KeepAnswer, KeptService } from "../../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../../lib/service/agent_client/mod.ts";
import { CellError, nameList, OutcomeError } from "../../../lib/base/mod.ts";
import { EXIT } from "../../command/exit_code.ts";
import { ProgressLine } from "../../terminal/progress_line.ts";
import { say } from "../../terminal/stderr.ts";
import { printJson } from "../../terminal/stdout.ts";
import { warn } from "../../terminal/warn.ts";
import { withFailureLogs } from "./failure_logs.ts";
import {
  nodeReasonText,
  nodesIn,
  progressCountText,
  resizedText,
  stepText,
  survivorText,
  upText,
} from "./status_text.ts";

/** Shows a kept service's progress on stderr until it settles. Returns its final state, or null if it was removed. */
export async function followRollout(agent: AgentClient, service: string): Promise<KeptService | null> {
  const line = new ProgressLine();
  let last: KeptService | null = null;
  try {
    for await (const step of agent.followKept(service)) {
      last = step.service;
      if (!step.isSettled && last !== null) {
        const text = `${service}: ${progressCountText(last)}${stepText(last)}`;
        line.update(text, last.isRollingOut ? text : stepText(last));
      }
    }
  } finally {
    line.clear();
  }
  return last;
}

/** Follows a change that creates no release, such as scaling. Throws unless every chosen node has applied it. */
export async function settleKept(agent: AgentClient, service: string): Promise<KeptService> {
  const kept = await followRollout(agent, service);
  if (kept === null) throw removedError(service);
  assertComplete(await withFailureLogs(kept));
  return kept;
}

/**
 * Follows a deploy or a rollback, and prints its outcome with `json`. Throws unless the release runs on every chosen
 * node. Returns the service for the caller to report, or undefined with `json` or `detach`.
 */
export async function settleRelease(
  agent: AgentClient,
  answer: KeepAnswer,
  { detach, json }: { detach?: true | undefined; json?: true | undefined },
  before: KeptService | null = null,
): Promise<KeptService | undefined> {
  const { service, release } = answer;
  warn(answer.warnings);
  const found = detach ? await agent.kept(service) : await followRollout(agent, service);
  if (found === null) throw removedError(service);
  const kept = detach ? found : await withFailureLogs(found, release);
  const absent = await absentNodes(agent, kept);
  if (json) await printJson(outcomeOf(answer, kept, absent, detach === true));
  if (detach) {
    say(`${service}: release ${release} is recorded; see cell status --all`);
    return undefined;
  }
  assertCurrent(answer, kept, before);
  for (const note of kept.notes) say(`${service}: ${note}`);
  for (const { node, reason } of absent) say(`${node} ${reason}`);
  assertComplete(kept);
  warn(kept.fileProblems?.map((problem) => `${service}: ${problem}`) ?? []);
  return json ? undefined : kept;
}

/** A node that took no part in a roll-out. */
interface AbsentNode {
  readonly node: string;
  /** The text that follows the node's name in a message, such as "is off". */
  readonly reason: string;
}

/**
 * Returns the nodes that report no status for the service because they are off or too old. Nodes that are off catch up
 * when they return.
 */
async function absentNodes(agent: AgentClient, { holders }: KeptService): Promise<AbsentNode[]> {
  const { nodes } = await agent.fleet();
  return nodes.filter(({ id }) => !holders.some(({ nodeId }) => nodeId === id)).flatMap(({ name, isLive, canKeep }) => {
    if (!isLive) return [{ node: name, reason: "is off; it catches up when it is back" }];
    return canKeep ? [] : [{ node: name, reason: "gets no replica: its cell is too old for kept services" }];
  });
}

function outcomeOf(
  { id, ...answer }: KeepAnswer,
  kept: KeptService,
  absent: readonly AbsentNode[],
  isDetached: boolean,
): object {
  const { keep, wanted, up, holders, undone, releases, notes } = kept;
  return {
    ...answer,
    package: releases.find((release) => release.id === id)?.package ?? null,
    keep,
    wanted,
    up: isDetached ? null : up,
    nodes: holders,
    skipped: nodesIn(kept, "skipped", "missing")
      .map(({ node, nodeId, state, reason }) => ({ node, nodeId, reason: reason ?? state })),
    absent,
    notes,
    undone: undone?.release === answer.release ? undone : null,
  };
}

/** Throws if the release was undone or replaced by another release. */
function assertCurrent({ release, id }: KeepAnswer, kept: KeptService, before: KeptService | null): void {
  const { name, undone } = kept;
  if (undone?.release === release) {
    const log = `\nIts log: cell logs ${undone.node}/${name}`;
    throw new OutcomeError(
      `${name}: release ${release} was undone on all nodes; ${survivorText(kept)}.${resizedText(before, kept)}\n` +
        `It failed on ${undone.node}: ${undone.reason}${log}`,
      EXIT.failed,
    );
  }
  if (kept.releases[0]?.id === id) return;
  const other = kept.release === release ? "another release of this number" : `release ${kept.release}`;
  const found = `${kept.release === null ? "no release" : other} runs`;
  throw new OutcomeError(`${name}: another change has superseded release ${release}; ${found}`, EXIT.failed);
}

/**
 * Throws if a chosen node was skipped or failed, or if too few nodes are eligible. The error names the nodes, the
 * reasons, and what still runs.
 */
function assertComplete(kept: KeptService): void {
  const behind = nodesIn(kept, "skipped", "missing", "failed");
  const { name, release, problems } = kept;
  if (behind.length === 0 && (problems.length === 0 || kept.isStopped || kept.up >= kept.wanted)) return;
  const failed = nodesIn(kept, "failed");
  const nodes = nameList((failed.length > 0 ? failed : behind).map(({ node }) => node));
  const how = failed.length > 0 ? `it fails on ${nodes}` : `it skipped ${nodes}`;
  const lines = behind.length === 0 ? problems : behind.map(nodeReasonText);
  throw new OutcomeError(
    [
      `${name}: ${release === null ? "" : `release ${release}, `}${upText(kept)}${
        behind.length === 0 ? "" : `, but ${how}`
      }`,
      ...lines.map((line) => `  ${line}`),
      "The cluster goes on trying; cell status --all shows how far it is.",
    ].join("\n"),
    EXIT.failed,
  );
}

function removedError(service: string): CellError {
  return new CellError("ABORTED", `${service} was removed meanwhile`);
}
