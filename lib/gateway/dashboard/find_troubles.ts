import type { Finding, KeptService } from "../../service/agent_api/mod.ts";
import { MINUTE } from "../../base/mod.ts";
import type { NodeFacts } from "../poller/mod.ts";
import { type FindingCode, keptFindings, ruleOf, STATE_RULES } from "../../service/findings/mod.ts";
import type { Place, PlacedInstance } from "./instance_rows.ts";
import type { Trouble } from "./overview_types.ts";
import { countText, durationText } from "./page/number_format.ts";
import { kindOf } from "./trouble_kind.ts";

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
export function nodeTroubles(facts: NodeFacts, places: readonly Place[]): Trouble[] {
  const { member: { name, state, sinceMs }, report, error, isSilent } = facts;
  const outage = (code: FindingCode, headline: string, detail: string | null): Trouble[] => [
    { ...kindOf(code), service: null, nodes: [name], instances: [], headline, detail },
  ];
  if (state === "left") return [];
  if (state === "failed") {
    const lost = places.filter(({ wanted }) => wanted > 0).map(({ service }) => service);
    const ran = lost.length === 0 ? "" : ` It ran ${lost.join(", ")}.`;
    const detail = `It is not reachable from here. No sign of life for ${durationText(sinceMs)}.${ran}`;
    return outage("node-failed", "has failed", detail);
  }
  if (state === "suspect") {
    return outage("node-silent", "does not answer", "The other nodes suspect that it has failed.");
  }
  if (isSilent) return outage("node-silent", "does not answer", error?.message ?? null);
  // `instanceTroubles` reports the states of services and instances, for all nodes together.
  return (report?.findings ?? []).filter((one) => isShown(one) && !Object.hasOwn(STATE_RULES, one.code)).map(
    (finding) => {
      const { service = null, subject, causedBy, text: detail } = finding;
      const place = { service, nodes: [name], instances: [] };
      // As a state of its service, it shares one notification with the service's other states.
      if (finding.code === "site-failing") {
        return { ...kindOf(finding), ...place, headline: "fails its visitors", detail };
      }
      return { ...kindOf(finding), ...place, headline: "has a problem", detail, isReported: true, subject, causedBy };
    },
  );
}

function isShown(finding: Finding): boolean {
  return ruleOf(finding).severity !== "note";
}

/**
 * Returns one trouble for each unhealthy state among a service's instances. A lost node is reported once, as a node.
 */
export function instanceTroubles(
  service: string,
  rows: readonly PlacedInstance[],
  places: readonly Place[],
  nodes: readonly NodeFacts[],
): Trouble[] {
  const about = (some: readonly PlacedInstance[]) => ({
    service,
    nodes: [...new Set(some.map(({ node }) => node))],
    instances: some.map(({ node, instance }) => `${node} ${instance}`),
  });
  const isUp = rows.some(({ state }) => state === "up");
  const ill = Map.groupBy(rows.filter(({ state }) => Object.hasOwn(ILL_STATES, state)), ({ state }) => state);
  const troubles = [...ill].map(([state, some]): Trouble => ({
    ...kindOf(ILL_STATES[state]!.code),
    ...!isUp && { level: "bad" },
    ...about(some),
    headline: ILL_STATES[state]!.headline,
    detail: some.map(({ instance, reason }) => reason === null ? instance : `${instance}: ${reason}`)[0]! +
      (some.length > 1 ? ` (and ${some.length - 1} more)` : ""),
  }));
  const lost = rows.filter(({ state }) => state === "lost");
  if (lost.length > 0 && lost.length === rows.length) {
    troubles.push({ ...kindOf("service-lost"), ...about(lost), headline: "has lost all its instances", detail: null });
  }
  const bare = places.filter(({ state }) => state === "down" || state === "degraded");
  if (bare.length > 0 && troubles.length === 0 && !rows.some(({ state }) => state === "starting")) {
    const { state, reason } = bare[0]!;
    const place = { service, nodes: bare.map(({ node }) => node), instances: [] };
    const kind = kindOf(isUp ? "service-degraded" : "service-down");
    troubles.push({ ...kind, ...place, headline: ILL_STATES[state]!.headline, detail: reason });
  }
  const restartedMs = ({ node, instance }: PlacedInstance): number =>
    nodes.find(({ member }) => member.name === node)?.restartedMs.get(instance) ?? Infinity;
  const restarted = rows.filter((row) => row.level !== "bad" && restartedMs(row) < RESTART_SHOWN_MS);
  if (restarted.length > 0 && troubles.length === 0) {
    const detail = restarted.map((row) => `${row.instance} ${durationText(restartedMs(row))} ago`).join(", ");
    troubles.push({
      ...kindOf("instance-restarted"),
      ...about(restarted),
      headline: "had to be started again",
      detail,
    });
  }
  return troubles;
}

/**
 * Returns the problem to show if a kept service, which the cluster places on nodes itself, differs from its desired
 * state.
 */
export function keptTroubles(kept: KeptService): Trouble[] {
  const { name, up, wanted, isStopped, holders, problems } = kept;
  const findings = keptFindings(kept).filter(isShown);
  const worst = findings.find((one) => kindOf(one).level === "bad") ?? findings[0];
  if (worst === undefined) return [];
  const missing = isStopped ? 0 : wanted - up;
  if (missing <= 0 && isOnlyStarting(kept)) return [];
  return [{
    ...kindOf(missing > 0 ? "service-short" : worst),
    service: name,
    nodes: holders.filter(({ state }) => ["missing", "failed", "skipped"].includes(state)).map(({ node }) => node),
    instances: [],
    headline: missing > 0 ? `misses ${missing} of ${countText(wanted, "replica")}` : "is not as it was asked for",
    detail: problems.join("; "),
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
 * Returns the problem to show for a service that requests failed to reach, if the service is stopped. Other causes are
 * reported elsewhere.
 */
export function stopTroubles(service: string, places: readonly Place[], kept: KeptService | undefined): Trouble[] {
  if (!(kept?.isStopped ?? places.every(({ state }) => state === "stopped"))) return [];
  const nodes = places.map(({ node }) => node);
  const detail = `cell restart ${service} starts it again`;
  return [{
    ...kindOf("service-stopped"),
    service,
    nodes,
    instances: [],
    headline: "is stopped, and requests need it",
    detail,
  }];
}
