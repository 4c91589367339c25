import { type KeptService, WRITES_FAIL } from "../../service/agent_api/mod.ts";
import { MINUTE, rolloutNotice } from "../../base/mod.ts";
import type { NodeFacts } from "../poller/mod.ts";
import type { Place, PlacedInstance } from "./instance_rows.ts";
import type { Trouble } from "./overview_types.ts";
import { countText, durationText } from "./page/number_format.ts";

/** How long the dashboard reports an instance that crashed and restarted. */
const RESTART_SHOWN_MS = 1 * MINUTE;
/** Matches the warning about dead letters, which a node can have for a service that it does not run. */
const DEAD_LETTERS = /^[a-z0-9-]+: \S+ has dead letters: /;
/**
 * Matches the warning about a service's data files that were set aside because they differed from the owner's copy. A
 * node can have it after the service has left.
 */
const SET_ASIDE = /^[a-z0-9-]+: files that differed from the owner's /;
/**
 * The start of the warning that a write may be stored on only one node. The dashboard hides it, because the user chose
 * that setting and the warning would never go away.
 */
const CHOSEN_RISK = "with min_copies = 1";
const HEADLINES: { readonly [state: string]: string } = {
  "crash-looping": "crashes again and again",
  down: "is down",
  degraded: "is degraded",
  silent: "does not answer",
};

/**
 * Returns the problems of a node as a whole. `places` are the node's services that the viewer may see. `kept` names the
 * services that the cluster places itself: the node may have a copy of their data without running them.
 */
export function nodeTroubles(facts: NodeFacts, places: readonly Place[], kept: Iterable<string>): Trouble[] {
  const { member: { name, state, sinceMs }, report, error, isSilent } = facts;
  const trouble = (
    level: Trouble["level"],
    headline: string,
    detail: string | null,
  ): Trouble[] => [{ level, service: null, nodes: [name], instances: [], headline, detail }];
  if (state === "left") return [];
  if (state === "failed") {
    const lost = places.filter(({ wanted }) => wanted > 0).map(({ service }) => service);
    const ran = lost.length === 0 ? "" : ` It ran ${lost.join(", ")}.`;
    return trouble("bad", "has failed", `No sign of life for ${durationText(sinceMs)}.${ran}`);
  }
  if (state === "suspect") return trouble("warn", "does not answer", "The other nodes suspect that it has failed.");
  if (isSilent) return trouble("warn", "does not answer", error?.message ?? null);
  const services = new Set([...report?.services.map((service) => service.name) ?? [], ...kept]);
  return (report?.problems ?? []).flatMap((line) => {
    const [, first = "", rest] = /^([a-z0-9-]+)(?:: (.*)|@\d+ | is )/s.exec(line) ?? [];
    const isOfService = services.has(first) || DEAD_LETTERS.test(line) || SET_ASIDE.test(line);
    if (!isOfService) return trouble("bad", "has a problem", line);
    // The states of services and instances are reported separately. Only lines such as "shop: port 80 is closed" are
    // reported here.
    if (rest === undefined || rest.startsWith(CHOSEN_RISK)) return [];
    const level = rest.startsWith(WRITES_FAIL) ? "bad" : "warn";
    return [{ level, service: first, nodes: [name], instances: [], headline: "has a problem", detail: rest }];
  });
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
  const ill = Map.groupBy(rows.filter(({ state }) => Object.hasOwn(HEADLINES, state)), ({ state }) => state);
  const troubles = [...ill].map(([state, some]): Trouble => ({
    level: some[0]!.level === "bad" || !isUp ? "bad" : "warn",
    ...about(some),
    headline: HEADLINES[state]!,
    detail: some.map(({ instance, reason }) => reason === null ? instance : `${instance}: ${reason}`)[0]! +
      (some.length > 1 ? ` (and ${some.length - 1} more)` : ""),
  }));
  const lost = rows.filter(({ state }) => state === "lost");
  if (lost.length > 0 && lost.length === rows.length) {
    troubles.push({ level: "bad", ...about(lost), headline: "has lost all its instances", detail: null });
  }
  const bare = places.filter(({ state }) => state === "down" || state === "degraded");
  if (bare.length > 0 && troubles.length === 0 && !rows.some(({ state }) => state === "starting")) {
    const { state, reason } = bare[0]!;
    const place = { service, nodes: bare.map(({ node }) => node), instances: [] };
    troubles.push({ level: isUp ? "warn" : "bad", ...place, headline: HEADLINES[state]!, detail: reason });
  }
  const restartedMs = ({ node, instance }: PlacedInstance): number =>
    nodes.find(({ member }) => member.name === node)?.restartedMs.get(instance) ?? Infinity;
  const restarted = rows.filter((row) => row.level !== "bad" && restartedMs(row) < RESTART_SHOWN_MS);
  if (restarted.length > 0 && troubles.length === 0) {
    const detail = restarted.map((row) => `${row.instance} ${durationText(restartedMs(row))} ago`).join(", ");
    troubles.push({ level: "warn", ...about(restarted), headline: "had to be started again", detail });
  }
  return troubles;
}

/**
 * Returns the problem to show if a kept service, which the cluster places on nodes itself, differs from its desired
 * state.
 */
export function keptTroubles(kept: KeptService): Trouble[] {
  const { name, up, wanted, isStopped, holders, problems } = kept;
  if (problems.every((problem) => problem === rolloutNotice(kept))) return [];
  const missing = isStopped ? 0 : wanted - up;
  if (missing <= 0 && isOnlyStarting(kept)) return [];
  return [{
    level: missing > 0 ? "bad" : "warn",
    service: name,
    nodes: holders.filter(({ state }) => ["missing", "failed", "skipped"].includes(state)).map(({ node }) => node),
    instances: [],
    headline: missing > 0 ? `misses ${missing} of ${countText(wanted, "replica")}` : "is not as it was asked for",
    detail: problems.join("; "),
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
  const [nodes, detail] = [places.map(({ node }) => node), `cell restart ${service} starts it again`];
  return [{ level: "bad", service, nodes, instances: [], headline: "is stopped, and requests need it", detail }];
}
