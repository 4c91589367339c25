import type { Finding, KeptService } from "../../service/agent_api/mod.ts";
import { MINUTE } from "../../base/mod.ts";
import type { NodeFacts } from "../poller/mod.ts";
import { type FindingCode, keptFindings, ruleOf, STATE_RULES } from "../../service/findings/mod.ts";
import { judged, placeOf } from "./cluster_finding.ts";
import type { Place, PlacedInstance } from "./instance_rows.ts";
import type { ClusterFinding } from "./overview_types.ts";
import { countText, durationText } from "./page/number_format.ts";

/** How long the dashboard reports an instance that crashed and restarted. */
const RESTART_SHOWN_MS = 1 * MINUTE;
/** The unhealthy states of an instance or a service, with the code for an instance. */
const ILL_STATES: { readonly [state: string]: { readonly code: FindingCode; readonly headline: string } } = {
  "crash-looping": { code: "instance-crash-looping", headline: "crashes again and again" },
  down: { code: "instance-down", headline: "is down" },
  degraded: { code: "instance-degraded", headline: "is degraded" },
  silent: { code: "instance-silent", headline: "does not answer" },
};

/** Returns a node's outage, or else its findings. `places` are the node's services that the viewer may see. */
export function nodeFindings(facts: NodeFacts, places: readonly Place[]): ClusterFinding[] {
  const { member: { name, state, sinceMs }, report, error, isSilent } = facts;
  const outage = (code: FindingCode, headline: string, text = "") => [judged(code, headline, { nodes: [name], text })];
  if (state === "left") return [];
  if (state === "failed") {
    const lost = places.filter(({ wanted }) => wanted > 0).map(({ service }) => service);
    const ran = lost.length === 0 ? "" : ` It ran ${lost.join(", ")}.`;
    const text = `It is not reachable from here. No sign of life for ${durationText(sinceMs)}.${ran}`;
    return outage("node-failed", "has failed", text);
  }
  if (state === "suspect") {
    return outage("node-silent", "does not answer", "The other nodes suspect that it has failed.");
  }
  if (isSilent) return outage("node-silent", "does not answer", error?.message);
  // `instanceFindings` reports the states of services and instances, for all nodes together.
  const reported = (report?.findings ?? []).filter((one) => isShown(one) && !Object.hasOwn(STATE_RULES, one.code));
  return reported.map((finding) => ({
    ...finding,
    severity: ruleOf(finding).severity,
    nodes: [name],
    instances: [],
    // As a state of its service, it shares one notification with the service's other states.
    ...finding.code === "site-failing" && { headline: "fails its visitors" },
  }));
}

function isShown(finding: Finding): boolean {
  return ruleOf(finding).severity !== "note";
}

/**
 * Returns one finding for each unhealthy state among a service's instances. A lost node is reported once, as a node.
 */
export function instanceFindings(
  service: string,
  rows: readonly PlacedInstance[],
  places: readonly Place[],
  nodes: readonly NodeFacts[],
): ClusterFinding[] {
  const about = (some: readonly PlacedInstance[]) => ({ service, ...placeOf(some) });
  const isUp = rows.some(({ state }) => state === "up");
  const ill = Map.groupBy(rows.filter(({ state }) => Object.hasOwn(ILL_STATES, state)), ({ state }) => state);
  const findings = [...ill].map(([state, some]) => {
    const { instance, reason } = some[0]!;
    const more = some.length > 1 ? ` (and ${some.length - 1} more)` : "";
    const text = (reason === null ? instance : `${instance}: ${reason}`) + more;
    const { code, headline } = ILL_STATES[state]!;
    return judged(code, headline, { ...about(some), text, ...!isUp && { severity: "problem" } });
  });
  const lost = rows.filter(({ state }) => state === "lost");
  if (lost.length > 0 && lost.length === rows.length) {
    findings.push(judged("service-lost", "has lost all its instances", about(lost)));
  }
  const bare = places.filter(({ state }) => state === "down" || state === "degraded");
  if (bare.length > 0 && findings.length === 0 && !rows.some(({ state }) => state === "starting")) {
    const { state, reason } = bare[0]!;
    const fields = { service, nodes: bare.map(({ node }) => node), text: reason ?? "" };
    findings.push(judged(isUp ? "service-degraded" : "service-down", ILL_STATES[state]!.headline, fields));
  }
  const restartedMs = ({ node, instance }: PlacedInstance): number =>
    nodes.find(({ member }) => member.name === node)?.restartedMs.get(instance) ?? Infinity;
  const restarted = rows.filter((row) => row.level !== "bad" && restartedMs(row) < RESTART_SHOWN_MS);
  if (restarted.length > 0 && findings.length === 0) {
    const text = restarted.map((row) => `${row.instance} ${durationText(restartedMs(row))} ago`).join(", ");
    findings.push(judged("instance-restarted", "had to be started again", { ...about(restarted), text }));
  }
  return findings;
}

/** Joins the scheduler's findings about a service into one. */
export function placementFindings(kept: KeptService): ClusterFinding[] {
  const { name, up, wanted, isStopped, holders, problems } = kept;
  const findings = keptFindings(kept).filter(isShown);
  const worst = findings.find((one) => ruleOf(one).severity === "problem") ?? findings[0];
  if (worst === undefined) return [];
  const missing = isStopped ? 0 : wanted - up;
  if (missing <= 0 && isOnlyStarting(kept)) return [];
  const shown = missing > 0 ? { code: "service-short" satisfies FindingCode } : worst;
  return [{
    code: shown.code,
    severity: ruleOf(shown).severity,
    service: name,
    nodes: holders.filter(({ state }) => ["missing", "failed", "skipped"].includes(state)).map(({ node }) => node),
    instances: [],
    headline: missing > 0 ? `misses ${missing} of ${countText(wanted, "replica")}` : "is not as it was asked for",
    text: problems.join("; "),
    causedBy: findings.flatMap(({ causedBy = [] }) => causedBy),
    missing: Math.max(missing, 0),
    ...up > 0 && isOnlyStarting(kept) && { isStarting: true },
  }];
}

/** Whether a node prepares or starts the service, as in a migration or a move, and nothing else is unusual. */
function isOnlyStarting({ holders, fileProblems = [] }: KeptService): boolean {
  const isUsual = ({ state, reason }: KeptService["holders"][number]): boolean =>
    ["up", "starting", "leaving"].includes(state) || (state === "waiting" && reason === null);
  return holders.some(({ state }) => state === "starting") && holders.every(isUsual) && fileProblems.length === 0;
}

/**
 * Returns the finding for a service that requests failed to reach, if the service is stopped. Other causes are
 * reported elsewhere.
 */
export function stopFindings(
  service: string,
  places: readonly Place[],
  kept: KeptService | undefined,
): ClusterFinding[] {
  if (!(kept?.isStopped ?? places.every(({ state }) => state === "stopped"))) return [];
  const nodes = places.map(({ node }) => node);
  return [judged("service-stopped", "is stopped, and requests need it", { service, nodes })];
}
