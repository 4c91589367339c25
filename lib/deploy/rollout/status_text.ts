import { counted, formatPercentage, nameList, nodesText, onNode } from "../../base/mod.ts";
import type { HolderState, KeepRequest, KeptHolder, KeptService } from "../../service/agent_api/mod.ts";
import { keptFindings } from "../../service/findings/mod.ts";
import { nodesOf } from "../../service/agent_client/mod.ts";

/** The maximum number of nodes that a line names. */
const NAMED_MAX = 5;

/** Formats the replica count: `3 instances up`, `2 of 3 up`, or `3 up, 2 wanted` while surplus instances still run. */
export function upText({ up, wanted }: KeptService): string {
  if (up === wanted) return `${counted(up, "instance")} up`;
  return up > wanted ? `${up} up, ${wanted} wanted` : `${up} of ${wanted} up`;
}

/** Names a service's nodes after a verb. It is empty for a service that runs only where the command was given. */
export function onNodesText(kept: KeptService, on: string | undefined): string {
  const nodes = nodesOf(kept).map(({ node }) => node);
  if (kept.isPinned && nodes.length === 1) return onNode(on && nodes[0]);
  return nodes.length === 0 ? "" : ` on ${nodes.length > NAMED_MAX ? `${nodes.length} nodes` : nameList(nodes)}`;
}

/** Describes how a new release is rolled out. The text follows "release N" in a message. */
export function arrivalText({ parallel, canary }: Pick<KeepRequest, "parallel" | "canary">): string {
  if (parallel) return "rolls out beside the old species";
  if (canary === undefined) return "rolls out";
  const share = formatPercentage(canary);
  return `gets ${share} of the cluster's calls, then rolls out unless it fails more often than the release before`;
}

/** The service's nodes that are in one of these states. */
export function nodesIn({ holders }: KeptService, ...states: HolderState[]): KeptHolder[] {
  return holders.filter(({ state }) => states.includes(state));
}

/** Returns the names of the nodes that have at least one instance up. */
export function answeringNodes({ holders }: KeptService): string[] {
  return holders.filter(({ up }) => up > 0).map(({ node }) => node);
}

/**
 * The start of a line of progress. During a roll-out it counts the nodes that are done, because `up` includes the
 * instances of the old release.
 */
export function progressCountText(kept: KeptService): string {
  if (!kept.isRollingOut || kept.isStopped) return `${kept.up} of ${kept.wanted} up`;
  const chosen = kept.holders.filter(({ wanted }) => wanted > 0);
  const done = chosen.length === 1 ? "" : `, ${nodesIn(kept, "up").length} of ${chosen.length} nodes done`;
  return `rolling out release ${kept.release}${done}`;
}

/** The end of a line of progress: `, starting on bob and cid`. */
export function stepText(kept: KeptService): string {
  const where = (state: HolderState): string[] => {
    const nodes = nodesIn(kept, state).map(({ node }) => node);
    return nodes.length === 0 ? [] : [`${state} on ${nameList(nodes)}`];
  };
  if (kept.isStopped) return ", stopping";
  const parts = [
    ...(kept.canary === undefined ? [] : [`a canary has ${formatPercentage(kept.canary)} of the calls`]),
    ...keptFindings(kept).filter(({ code }) => code === "data-moving").map(({ text }) => text),
    ...where("starting"),
    ...nodesIn(kept, "starting").flatMap(({ reason }) => reason === "before_release runs" ? [reason] : []),
    ...where("leaving"),
    ...(isInterrupted(kept) ? ["visitors wait because the old instance has stopped"] : []),
  ];
  return parts.map((part) => `, ${part}`).join("");
}

/** Whether a service with `[cell.data]` has no instance while a release replaces an earlier one. */
function isInterrupted({ copies, isRollingOut, releases, up }: KeptService): boolean {
  return copies !== undefined && isRollingOut && releases.length > 1 && up === 0;
}

/** Describes which release still serves calls, and where, after a release was undone. */
export function survivorText(kept: KeptService): string {
  const nodes = answeringNodes(kept);
  const total = kept.holders.filter(({ wanted, up }) => wanted > 0 || up > 0).length;
  if (kept.release === null && kept.byHand.length > 0) {
    return `its earlier deployment stays on ${nameList(kept.byHand)}`;
  }
  if (nodes.length > 0) return `the old release answers on ${nodesText(nodes, total)}`;
  if (kept.release === null) return "it has no earlier release, so nothing of it runs";
  if (kept.isStopped) return `release ${kept.release} stays stopped`;
  const isAsleep = nodesIn(kept, "up").length > 0;
  return `release ${kept.release} ${isAsleep ? "sleeps until it is called" : "does not answer yet"}`;
}

/**
 * After a failed release was undone, describes whether the service's replica count and placement are back to those of
 * `before`. They differ if a command such as `cell scale` ran during the roll-out.
 */
export function resizedText(before: KeptService | null, kept: KeptService): string {
  if (before === null || before.release === null || before.isRollingOut) return "";
  const old = sizeOptionsOf(before);
  const now = sizeOptionsOf(kept);
  const changed = (options: string[]) => options.filter((_, index) => old[index] !== now[index]).join(" ");
  if (changed(now) === "") return "\nAny settings that came with it were undone too.";
  return `\nThe service now has ${changed(now)}. To go back, deploy again with ${changed(old)}`;
}

function sizeOptionsOf({ isPinned, keep, spread, where }: KeptService): string[] {
  if (isPinned) return [`--instances ${keep}`];
  const conditions = (where.length === 0 ? ["any"] : where).map((condition) => `--where ${condition}`);
  return [`--keep ${keep}`, `--spread ${spread}`, conditions.join(" ")];
}

/** Why a node does not run the current release: `cid: the disk is full`. */
export function nodeReasonText({ node, state, reason }: KeptHolder): string {
  return `${node}: ${reason ?? (state === "missing" ? "it does not answer" : state)}`;
}
