import { MINUTE, shortened } from "../../base/mod.ts";
import type { Trouble } from "../dashboard/mod.ts";
import type { Problem } from "./core/mod.ts";

/** The maximum number of problems. With `TITLE_LENGTH_MAX`, it bounds the state that the nodes exchange. */
export const PROBLEMS_MAX = 128;
const TITLE_LENGTH_MAX = 160;
/**
 * The generic headline that the dashboard gives every warning from `cell health`. A node or a service can have several
 * such warnings, for unrelated reasons.
 */
const HEALTH_LINE = "has a problem";
const FAILED_CALLS = /^(?:fails |had failed calls)/;
const NO_SPARE_NODE = "no other node can take one";
/**
 * How soon after a node's outage a problem must begin to count as its effect, if the problem does not name that node.
 */
const ONSET_MS_MAX = 3 * MINUTE;
/**
 * How long a node's outage, or a problem attributed to it, is remembered after it disappears. If it returns later, it
 * counts as new.
 */
const GAP_MS_MAX = 1 * MINUTE;
const LEVELS: readonly Problem["level"][] = ["outage", "bad", "warn", "past"];

/**
 * Groups the dashboard's `Trouble` entries into the problems that notifications report. It remembers which entries
 * began with a node's outage.
 */
export class ProblemFinder {
  /** When each node's outage was first and last seen. */
  readonly #outages = new Map<string, { readonly firstMs: number; readonly lastMs: number }>();
  /** The troubles that are attributed to an outage, by `effectKeyOf`. */
  readonly #effects = new Map<string, { readonly node: string; readonly missing: number; readonly lastMs: number }>();

  /**
   * The problems of one poll, the worst first: one for each outage, each service and each line of `cell health`.
   * A trouble that follows from an outage is only a detail of it, so it comes and goes without a message.
   */
  problemsOf(troubles: readonly Trouble[], nowMs: number): Problem[] {
    for (const seen of [this.#outages, this.#effects]) {
      for (const [key, { lastMs }] of seen) if (nowMs - lastMs > GAP_MS_MAX) seen.delete(key);
    }
    const away = troubles.filter(isOutage).flatMap(({ nodes }) => nodes);
    for (const node of away) {
      this.#outages.set(node, { firstMs: this.#outages.get(node)?.firstMs ?? nowMs, lastMs: nowMs });
    }
    const byCause = Map.groupBy(troubles, (one) => isOutage(one) ? undefined : this.#causeOf(one, away, nowMs));
    return problemsByCause(byCause);
  }

  /** Returns the unreachable node, from `away`, whose outage explains a trouble; undefined if none does. */
  #causeOf(trouble: Trouble, away: readonly string[], nowMs: number): string | undefined {
    const [key, missing] = [effectKeyOf(trouble), Number(/^misses (\d+)/.exec(trouble.headline)?.[1] ?? 0)];
    let node = evidentCause(trouble, away);
    if (node === undefined && mayFollowOutage(trouble)) {
      const known = this.#effects.get(key);
      node = known !== undefined && away.includes(known.node) && missing <= known.missing
        ? known.node
        : away.find((one) => nowMs - this.#outages.get(one)!.firstMs <= ONSET_MS_MAX);
    }
    if (node !== undefined) this.#effects.set(key, { node, missing, lastMs: nowMs });
    return node;
  }
}

/**
 * Builds the problems to report. `byCause` groups the troubles by the unreachable node that caused them; independent
 * troubles are under `undefined`.
 */
function problemsByCause(byCause: ReadonlyMap<string | undefined, readonly Trouble[]>): Problem[] {
  const problems = (byCause.get(undefined) ?? []).map((trouble): Problem => {
    const { nodes, headline, detail } = trouble;
    const effects = isOutage(trouble) ? byCause.get(nodes[0]) ?? [] : [];
    const title = titleOf(trouble);
    return {
      key: keyOf(trouble),
      level: isOutage(trouble) ? "outage" : headline.startsWith("had ") ? "past" : trouble.level,
      nodes,
      title,
      details: [...detail === null || title.includes(detail) ? [] : [detail], ...effects.map(titleOf)],
      hides: effects.filter((one) => !one.nodes.includes(nodes[0]!)).map(keyOf),
    };
  }).sort((a, b) => LEVELS.indexOf(a.level) - LEVELS.indexOf(b.level));
  return [...Map.groupBy(problems, ({ key }) => key).values()].slice(0, PROBLEMS_MAX).map(([worst, ...others]) => ({
    ...worst!,
    details: [...worst!.details, ...others.flatMap(({ title, details }) => [title, ...details])],
  }));
}

function isOutage({ service, headline }: Trouble): boolean {
  return service === null && headline !== HEALTH_LINE;
}

/** Returns the unreachable node, from `away`, that a trouble's own nodes or text identify as its cause. */
function evidentCause({ nodes, instances, detail }: Trouble, away: readonly string[]): string | undefined {
  if (nodes.length > 0 && nodes.every((node) => away.includes(node))) return nodes[0];
  if (instances.length > 0) return undefined;
  if (detail?.includes(NO_SPARE_NODE)) return away[0];
  // Look for a node's name in the text, because a warning about a missing data replica names its node only there.
  const words = detail?.split(/[.,:;]?(?:\s|$)/) ?? [];
  return away.find((node) => words.includes(node));
}

/** Whether an outage can cause such a trouble, as can other faults. */
function mayFollowOutage({ level, service, nodes, instances, headline }: Trouble): boolean {
  // An outage can make calls fail: the remaining nodes carry more load, and the Raft store now waits for its slowest
  // member.
  if (FAILED_CALLS.test(headline) && (level === "warn" || service === "consensus")) return true;
  // An outage can also leave a service short of a replica that the cluster cannot place on any other node.
  return instances.length === 0 && nodes.length === 0 && level === "bad";
}

/** Returns a key for a trouble that stays the same when its numbers change. */
function effectKeyOf(trouble: Trouble): string {
  return `${subjectOf(trouble)} ${FAILED_CALLS.test(trouble.headline) ? "fails" : trouble.headline.split(" ")[0]}`;
}

function keyOf(trouble: Trouble): string {
  return subjectOf(trouble) + (trouble.headline === HEALTH_LINE ? `: ${topicOf(trouble).replace(/\d+/g, "")}` : "");
}

function subjectOf({ service, nodes }: Trouble): string {
  return service ?? `node ${nodes[0]}`;
}

/** Returns the first clause of a trouble's `cell health` line, without the numbers and advice that follow it. */
function topicOf({ detail }: Trouble): string {
  return (detail ?? "").split(/[.,:;]\s/)[0]!.slice(0, TITLE_LENGTH_MAX);
}

function titleOf(trouble: Trouble): string {
  const { service, nodes, headline } = trouble;
  const what = headline === HEALTH_LINE ? `: ${topicOf(trouble)}` : ` ${headline}`;
  const where = service === null || nodes.length === 0 ? "" : ` (${nodes.join(", ")})`;
  return shortened(subjectOf(trouble) + what + where, TITLE_LENGTH_MAX);
}
