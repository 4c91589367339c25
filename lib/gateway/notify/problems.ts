import { MINUTE, shortened } from "../../base/mod.ts";
import type { Trouble } from "../dashboard/mod.ts";
import { ANY_NODE, type FindingCode, ruleOf } from "../../service/findings/mod.ts";
import type { Problem } from "./core/mod.ts";

/** The maximum number of problems. With `TITLE_LENGTH_MAX`, it bounds the state that the nodes exchange. */
export const PROBLEMS_MAX = 128;
const TITLE_LENGTH_MAX = 160;
const OUTAGES: ReadonlySet<string> = new Set<FindingCode>(["node-failed", "node-silent"]);
const FAILED_CALLS: ReadonlySet<string> = new Set<FindingCode>([
  "site-failing",
  "calls-failing",
  "some-calls-failing",
  "calls-failed",
]);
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

/** A trouble that is attributed to the outage of `node`. It becomes a problem of its own if it gets worse later. */
interface Effect {
  readonly node: string;
  readonly missing: number;
  readonly hasFailedManyCalls: boolean;
  readonly lastMs: number;
}

/**
 * Groups the dashboard's `Trouble` entries into the problems that notifications report. It remembers which entries
 * began with a node's outage.
 */
export class ProblemFinder {
  /** When each node's outage was first and last seen. */
  readonly #outages = new Map<string, { readonly firstMs: number; readonly lastMs: number }>();
  /** The troubles that are attributed to an outage, by `effectKeyOf`. */
  readonly #effects = new Map<string, Effect>();
  /** When the store last had no majority, without which nothing fails over. */
  #noMajorityAtMs = -Infinity;

  /**
   * The problems of one poll, the worst first: one for each outage, each service and each finding of a node.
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
    if (troubles.some(({ code }) => code === "store-no-majority")) this.#noMajorityAtMs = nowMs;
    const posted = troubles.filter((trouble) => !ruleOf(trouble).isQuiet);
    const byCause = Map.groupBy(posted, (one) => isOutage(one) ? undefined : this.#causeOf(one, away, nowMs));
    return problemsByCause(byCause);
  }

  /** Returns the unreachable node, from `away`, whose outage explains a trouble; undefined if none does. */
  #causeOf(trouble: Trouble, away: readonly string[], nowMs: number): string | undefined {
    const key = effectKeyOf(trouble);
    const missing = trouble.missing ?? 0;
    const known = this.#effects.get(key);
    let node = evidentCause(trouble, away);
    const awaitsFailover = nowMs - this.#noMajorityAtMs <= ONSET_MS_MAX;
    if (node === undefined && mayFollowOutage(trouble, awaitsFailover)) {
      // A health check has to pass again once its database has had time to fail over.
      const mayLast = trouble.code !== "health-check-failing" || awaitsFailover;
      const isNoWorse = known !== undefined && missing <= known.missing &&
        (known.hasFailedManyCalls || !failsManyCalls(trouble));
      node = mayLast && isNoWorse && away.includes(known.node)
        ? known.node
        : away.find((one) => nowMs - this.#outages.get(one)!.firstMs <= ONSET_MS_MAX);
    }
    const hasFailedManyCalls = known?.hasFailedManyCalls === true || failsManyCalls(trouble);
    if (node !== undefined) this.#effects.set(key, { node, missing, hasFailedManyCalls, lastMs: nowMs });
    return node;
  }
}

/**
 * Builds the problems to report. `byCause` groups the troubles by the unreachable node that caused them; independent
 * troubles are under `undefined`.
 */
function problemsByCause(byCause: ReadonlyMap<string | undefined, readonly Trouble[]>): Problem[] {
  const problems = (byCause.get(undefined) ?? []).map((trouble): Problem => {
    const { nodes, detail } = trouble;
    const effects = isOutage(trouble) ? byCause.get(nodes[0]) ?? [] : [];
    const title = titleOf(trouble);
    return {
      key: keyOf(trouble),
      level: isOutage(trouble) ? "outage" : ruleOf(trouble).severity === "past" ? "past" : trouble.level,
      isStarting: trouble.isStarting,
      nodes,
      title,
      details: [...detail === null || title.includes(detail) ? [] : [detail], ...effects.map(titleOf)],
      hides: effects.filter((one) => !one.nodes.includes(nodes[0]!)).map(keyOf),
    };
  }).sort((a, b) => LEVELS.indexOf(a.level) - LEVELS.indexOf(b.level));
  return [...Map.groupBy(problems, ({ key }) => key).values()].slice(0, PROBLEMS_MAX).map(([worst, ...others]) => ({
    ...worst!,
    isStarting: others.every(({ level }) => level === "past") ? worst!.isStarting : undefined,
    details: [...worst!.details, ...others.flatMap(({ title, details }) => [title, ...details])],
  }));
}

function isOutage({ code }: Trouble): boolean {
  return OUTAGES.has(code);
}

/** Returns the unreachable node, from `away`, on which a trouble lies, or which its source gives as the cause. */
function evidentCause({ nodes, causedBy = [] }: Trouble, away: readonly string[]): string | undefined {
  if (nodes.length > 0 && nodes.every((node) => away.includes(node))) return nodes[0];
  return away.find((node) => causedBy.includes(node) || causedBy.includes(ANY_NODE));
}

/** Whether an outage can cause such a trouble, as can other faults. */
function mayFollowOutage(trouble: Trouble, awaitsFailover: boolean): boolean {
  const { code, level, service, nodes } = trouble;
  // An outage can make calls fail: the remaining nodes carry more load, and the Raft store now waits for its slowest
  // member.
  if (FAILED_CALLS.has(code) && (level === "warn" || service === "consensus")) return true;
  // Without a failover, the callers of the missing nodes' services fail too.
  if (failsManyCalls(trouble)) return awaitsFailover;
  // Many health checks ask a database, which may have been on that node.
  if (code === "health-check-failing") return true;
  // An outage can also leave a service short of a replica that the cluster cannot place on any other node.
  return code === "service-short" && nodes.length === 0;
}

/** Whether a user's service fails so many calls that this is a problem, and not only a warning. */
function failsManyCalls({ code, level, service }: Trouble): boolean {
  return FAILED_CALLS.has(code) && level === "bad" && service !== "consensus";
}

/** Returns a key for a trouble that stays the same when its numbers change. */
function effectKeyOf(trouble: Trouble): string {
  return `${nameOf(trouble)} ${FAILED_CALLS.has(trouble.code) ? "calls" : trouble.code}`;
}

/** The states of a service or node are one problem, so that a change from one to the next posts nothing. */
function keyOf(trouble: Trouble): string {
  const { isReported, subject = "" } = trouble;
  // A failing backup that goes down must not be posted as resolved.
  const code = trouble.code === "backup-down" ? "backup-failing" : trouble.code;
  const bounded = subject.length > TITLE_LENGTH_MAX ? Bun.hash(subject).toString(16) : subject;
  return isReported ? [nameOf(trouble), code, bounded, ownNodeOf(trouble)].filter(Boolean).join(" ") : nameOf(trouble);
}

/** The node of a finding that is posted for each node. */
function ownNodeOf(trouble: Trouble): string | undefined {
  return ruleOf(trouble).isPerNode && trouble.nodes[0];
}

function nameOf({ service, nodes }: Trouble): string {
  return service ?? `node ${nodes[0]}`;
}

/** The title of a finding has the first clause of its text, without the figures and advice that follow. */
function titleOf(trouble: Trouble): string {
  const { service, nodes, headline, detail, isReported } = trouble;
  const lead = ruleOf(trouble).namesService ? "" : `${nameOf(trouble)}: `;
  const what = isReported ? `${lead}${detail?.split(/[.,:;]\s/)[0]}` : `${nameOf(trouble)} ${headline}`;
  const where = service === null || nodes.length === 0 ? "" : ` (${nodes.join(", ")})`;
  return shortened(what + where, TITLE_LENGTH_MAX);
}
