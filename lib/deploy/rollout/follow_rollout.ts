import { CellError, nameList, onOption, sum } from "../../base/mod.ts";
import type { KeepAnswer, KeptHolder, KeptRelease, KeptService } from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { fileFindings, lineOf } from "../../service/findings/mod.ts";
import {
  type AbsentNode,
  type Context,
  type Outcome,
  report,
  type Reporter,
  RolloutError,
  type SettleOptions,
  TaskProgress,
} from "../model/mod.ts";
import { withFailureLogs } from "./failure_logs.ts";
import { followOwn, isOwn } from "./own_service.ts";
import {
  nodeReasonText,
  nodesIn,
  progressCountText,
  resizedText,
  stepText,
  survivorText,
  upText,
} from "./status_text.ts";

/** Emits a service's progress until it settles. Returns its final state, or null if it was removed. */
export async function followRollout(context: Context, service: string): Promise<KeptService | null> {
  using line = new TaskProgress(context);
  let last: KeptService | null = null;
  for await (const step of context.agent.followKept(service)) {
    last = step.service;
    if (!step.isSettled && last !== null) {
      const text = `${service}: ${progressCountText(last)}${stepText(last)}`;
      line.update(text, last.isRollingOut ? text : stepText(last));
    }
  }

  return last;
}

/** Follows a change that creates no release, such as scaling. Throws unless every chosen node has applied it. */
export async function settleKept(context: Context, service: string): Promise<KeptService> {
  const kept = await followRollout(context, service);
  if (kept === null) throw removedError(service);
  reportBundles(context, kept);
  assertComplete(await withFailureLogs(kept));
  return kept;
}

/**
 * Follows a deploy or a rollback, and emits its outcome. Throws unless the release runs on every chosen node. Returns
 * the service, or undefined with `detach` and if only bundles can bring the release to a node.
 */
export async function settleRelease(
  context: Context,
  answer: KeepAnswer,
  { detach, on }: SettleOptions,
  before: KeptService | null = null,
): Promise<KeptService | undefined> {
  const { service, release } = answer;
  const end = await endOfRollout(context, answer, detach === true);
  await context.emit({ kind: "outcome", outcome: outcomeOf(answer, end.kept, end.absent, detach === true) });
  if (!detach && !isOnlyFar(end.kept)) return requireSuccess(context, answer, end, before);
  reportBundles(context, end.kept);
  const status = `cell status${isOwn(end.kept) ? onOption(on) : " --all"}`;
  report(context, "detached", service, `${service}: release ${release} is recorded; see ${status}`);
  return undefined;
}

/** Like `settleRelease`, for a release that only prepares or undoes what the user asked for. It emits no outcome. */
export async function settleSideRelease(context: Context, answer: KeepAnswer): Promise<KeptService> {
  return requireSuccess(context, answer, await endOfRollout(context, answer, false), null);
}

interface RolloutEnd {
  readonly kept: KeptService;
  readonly absent: readonly AbsentNode[];
}

async function endOfRollout(context: Context, answer: KeepAnswer, isDetached: boolean): Promise<RolloutEnd> {
  const { service, release, warnings } = answer;
  report(context, "release-warning", service, warnings);
  let kept = await context.agent.kept(service);
  if (kept === null) kept = await followOwn(context, answer, isDetached);
  else if (!isDetached) {
    kept = await followRollout(context, service).then((end) => end && withFailureLogs(end, release));
  }
  if (kept === null) throw removedError(service);
  return { kept, absent: kept.isPinned ? [] : await absentNodes(context.agent, kept) };
}

function requireSuccess(
  context: Reporter,
  answer: KeepAnswer,
  { kept, absent }: RolloutEnd,
  before: KeptService | null,
): KeptService {
  const { service } = answer;
  assertCurrent(answer, kept, before);
  report(context, "kept-note", service, kept.notes.map((note) => `${service}: ${note}`));
  reportBundles(context, kept);
  report(context, "node-absent", service, absent.map(({ node, reason }) => `${node} ${reason}`));
  assertComplete(kept);
  for (const finding of fileFindings(kept)) report(context, finding.code, service, lineOf(finding));
  return kept;
}

/** Returns the nodes that report no status for the service because they are unreachable. They catch up when they return. */
async function absentNodes(agent: AgentClient, { holders, bundleNodes = [] }: KeptService): Promise<AbsentNode[]> {
  const { nodes } = await agent.fleet();
  return nodes.filter(({ id, name, isLive }) =>
    !isLive && !bundleNodes.includes(name) && !holders.some(({ nodeId }) => nodeId === id)
  ).map(({ name }) => ({
    node: name,
    reason: `is not reachable from here. Perhaps ${name} is off; it catches up when it is back`,
  }));
}

function outcomeOf(
  { id, ...answer }: KeepAnswer,
  kept: KeptService,
  absent: readonly AbsentNode[],
  isDetached: boolean,
): Outcome {
  const { keep, wanted, up, holders, undone, releases, notes } = kept;
  return {
    ...answer,
    package: releases.find((release) => hasId(release, id))?.package ?? null,
    keep,
    wanted,
    up: isDetached ? null : up,
    gapMs: isDetached || answer.action !== "swapping" ? null : kept.gapMs ?? null,
    nodes: holders,
    skipped: nodesIn(kept, "skipped", "missing")
      .map(({ node, nodeId, state, reason }) => ({ node, nodeId, reason: reason ?? state })),
    absent,
    notes,
    undone: undone?.release === answer.release ? undone : null,
  };
}

/** An `ownAnswer` has the number as its id, and the cluster may have adopted the service during that deploy. */
function hasId(release: KeptRelease | undefined, id: string): boolean {
  return release?.id === id || String(release?.number) === id;
}

/** Throws if the release was undone or replaced by another release. */
function assertCurrent({ release, id }: KeepAnswer, kept: KeptService, before: KeptService | null): void {
  const { name, undone } = kept;
  if (undone?.release === release) {
    const log = `\nIts log: cell logs ${undone.node}/${name}`;
    const outcome = isOnOneNode(kept)
      ? `is rolled back; ${kept.up > 0 ? `release ${kept.release} goes on` : survivorText(kept)}`
      : `was undone on all nodes; ${survivorText(kept)}.${resizedText(before, kept)}`;
    throw new RolloutError(
      `${name}: release ${release} ${outcome}\nIt failed on ${undone.node}: ${undone.reason}${log}`,
    );
  }
  if (hasId(kept.releases[0], id)) return;
  const other = kept.release === release ? "another release of this number" : `release ${kept.release}`;
  const found = `${kept.release === null ? "no release" : other} runs`;
  throw new RolloutError(`${name}: another change has superseded release ${release}; ${found}`);
}

/**
 * Throws if a chosen node was skipped or failed, or if too few nodes are eligible. The error names the nodes, the
 * reasons, and what still runs.
 *
 * A script may rely on the new release after exit code 0. Nodes that were not chosen do not count, or one machine that
 * is off would fail every deploy.
 */
function assertComplete(kept: KeptService): void {
  if (isOnlyFar(kept)) return;
  const isFar = ({ node }: { node: string }): boolean => kept.bundleNodes?.includes(node) === true;
  const behind = nodesIn(kept, "skipped", "missing", "failed").filter((holder) => !isFar(holder));
  const farReplicas = sum(kept.holders.filter(isFar).map(({ wanted }) => wanted));
  const { name, release, problems } = kept;
  if (behind.length === 0 && (problems.length === 0 || kept.isStopped || kept.up + farReplicas >= kept.wanted)) return;
  const failed = nodesIn(kept, "failed");
  const nodes = nameList((failed.length > 0 ? failed : behind).map(({ node }) => node));
  const how = failed.length > 0 ? `it fails on ${nodes}` : `it skipped ${nodes}`;
  const there = isOwn(kept) ? ` --on ${nodes}` : "";
  const lines = behind.length === 0 ? problems : behind.map(nodeReasonText);
  const isShort = (one: KeptHolder): boolean =>
    one.state === "skipped" && one.release === release && one.up > 0 && one.up < one.wanted;
  if (kept.isPinned && behind.length > 0 && behind.every(isShort)) {
    throw new RolloutError([`${name}: release ${release} is up, but lacks instances`, ...lines].join("\n  "));
  }
  const state = `${name}: ${release === null ? "" : `release ${release}, `}${upText(kept)}`;
  const headline = behind.length === 0 ? state : `${state}, but ${how}`;
  const advice = isOnOneNode(kept) && failed.length > 0
    ? `${name} stays deployed: deploy it again when that is fixed, or forget it with cell rm ${name}${there}`
    : "The cluster goes on trying; cell status --all shows how far it is.";
  throw new RolloutError([headline, ...lines.map((line) => `  ${line}`), advice].join("\n"));
}

function isOnOneNode({ isPinned, holders }: KeptService): boolean {
  return isPinned === true && holders.length === 1;
}

/** Whether no node on this side of the bundles runs the service, so that nothing here can tell how a change went. */
function isOnlyFar({ bundleNodes = [], holders }: KeptService): boolean {
  return bundleNodes.length > 0 && holders.every(({ node }) => bundleNodes.includes(node));
}

function reportBundles(context: Reporter, { name, bundleNodes = [] }: KeptService): void {
  const texts = bundleNodes.map((node) =>
    `${node} gets this change of ${name} by a bundle: cell bundle export --for ${node} FILE`
  );
  report(context, "awaits-bundle", name, texts);
}

function removedError(service: string): CellError {
  return new CellError("ABORTED", `${service} was removed meanwhile`);
}
