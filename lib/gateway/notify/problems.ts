import { MINUTE, shortened } from "../../base/mod.ts";
import type { ClusterFinding } from "../dashboard/mod.ts";
import { ANY_NODE, type FindingCode, ruleOf } from "../../service/findings/mod.ts";
import type { FindingGroup } from "./core/mod.ts";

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
const WORST_FIRST: readonly string[] = ["problem", "warning", "past"];

/** A finding that is attributed to the outage of `node`. It becomes a problem of its own if it gets worse later. */
interface Effect {
  readonly node: string;
  readonly missing: number;
  readonly hasFailedManyCalls: boolean;
  readonly lastMs: number;
}

/**
 * Groups the dashboard's findings into the problems that notifications report. It remembers which findings
 * began with a node's outage.
 */
export class ProblemFinder {
  /** When each node's outage was first and last seen. */
  readonly #outages = new Map<string, { readonly firstMs: number; readonly lastMs: number }>();
  /** The findings that are attributed to an outage, by `effectKeyOf`. */
  readonly #effects = new Map<string, Effect>();
  /** When the store last had no majority, without which nothing fails over. */
  #noMajorityAtMs = -Infinity;

  /**
   * The problems of one poll, the worst first: one for each outage, each service and each finding of a node.
   * A finding that follows from an outage is only a detail of it, so it comes and goes without a message.
   */
  problemsOf(findings: readonly ClusterFinding[], nowMs: number): FindingGroup[] {
    for (const seen of [this.#outages, this.#effects]) {
      for (const [key, { lastMs }] of seen) if (nowMs - lastMs > GAP_MS_MAX) seen.delete(key);
    }
    const away = findings.filter(isOutage).flatMap(({ nodes }) => nodes);
    for (const node of away) {
      this.#outages.set(node, { firstMs: this.#outages.get(node)?.firstMs ?? nowMs, lastMs: nowMs });
    }
    if (findings.some(({ code }) => code === "store-no-majority")) this.#noMajorityAtMs = nowMs;
    const posted = findings.filter((finding) => !ruleOf(finding).isQuiet);
    const byCause = Map.groupBy(posted, (one) => isOutage(one) ? undefined : this.#causeOf(one, away, nowMs));
    return problemsByCause(byCause);
  }

  /** Returns the unreachable node, from `away`, whose outage explains a finding; undefined if none does. */
  #causeOf(finding: ClusterFinding, away: readonly string[], nowMs: number): string | undefined {
    const key = effectKeyOf(finding);
    const missing = finding.missing ?? 0;
    const known = this.#effects.get(key);
    let node = evidentCause(finding, away);
    const awaitsFailover = nowMs - this.#noMajorityAtMs <= ONSET_MS_MAX;
    if (node === undefined && mayFollowOutage(finding, awaitsFailover)) {
      // A health check has to pass again once its database has had time to fail over.
      const mayLast = finding.code !== "health-check-failing" || awaitsFailover;
      const isNoWorse = known !== undefined && missing <= known.missing &&
        (known.hasFailedManyCalls || !failsManyCalls(finding));
      node = mayLast && isNoWorse && away.includes(known.node)
        ? known.node
        : away.find((one) => nowMs - this.#outages.get(one)!.firstMs <= ONSET_MS_MAX);
    }
    const hasFailedManyCalls = known?.hasFailedManyCalls === true || failsManyCalls(finding);
    if (node !== undefined) this.#effects.set(key, { node, missing, hasFailedManyCalls, lastMs: nowMs });
    return node;
  }
}

/**
 * Builds the problems to report. `byCause` groups the findings by the unreachable node that caused them; independent
 * findings are under `undefined`.
 */
function problemsByCause(byCause: ReadonlyMap<string | undefined, readonly ClusterFinding[]>): FindingGroup[] {
  const problems = (byCause.get(undefined) ?? []).map((finding): FindingGroup => {
    const { nodes, text } = finding;
    const effects = isOutage(finding) ? byCause.get(nodes[0]) ?? [] : [];
    const title = titleOf(finding);
    return {
      key: keyOf(finding),
      severity: isOutage(finding) ? "problem" : finding.severity,
      isOutage: isOutage(finding),
      isStarting: finding.isStarting,
      nodes,
      title,
      details: [...title.includes(text) ? [] : [text], ...effects.map(titleOf)],
      hides: effects.filter((one) => !one.nodes.includes(nodes[0]!)).map(keyOf),
    };
  }).sort((a, b) => rankOf(a) - rankOf(b));
  return [...Map.groupBy(problems, ({ key }) => key).values()].slice(0, PROBLEMS_MAX).map(([worst, ...others]) => ({
    ...worst!,
    isStarting: others.every(({ severity }) => severity === "past") ? worst!.isStarting : undefined,
    details: [...worst!.details, ...others.flatMap(({ title, details }) => [title, ...details])],
  }));
}

function rankOf({ isOutage, severity }: FindingGroup): number {
  return isOutage ? -1 : WORST_FIRST.indexOf(severity);
}

function isOutage({ code }: ClusterFinding): boolean {
  return OUTAGES.has(code);
}

/** Returns the unreachable node, from `away`, on which a finding lies, or which its source gives as the cause. */
function evidentCause({ nodes, causedBy = [] }: ClusterFinding, away: readonly string[]): string | undefined {
  if (nodes.length > 0 && nodes.every((node) => away.includes(node))) return nodes[0];
  return away.find((node) => causedBy.includes(node) || causedBy.includes(ANY_NODE));
}

/** Whether an outage can cause such a finding, as can other faults. */
function mayFollowOutage(finding: ClusterFinding, awaitsFailover: boolean): boolean {
  const { code, severity, service, nodes } = finding;
  // An outage can make calls fail: the remaining nodes carry more load, and the Raft store now waits for its slowest
  // member.
  if (FAILED_CALLS.has(code) && (severity !== "problem" || service === "consensus")) return true;
  // Without a failover, the callers of the missing nodes' services fail too.
  if (failsManyCalls(finding)) return awaitsFailover;
  // Many health checks ask a database, which may have been on that node.
  if (code === "health-check-failing") return true;
  // An outage can also leave a service short of a replica that the cluster cannot place on any other node.
  return code === "service-short" && nodes.length === 0;
}

/** Whether a user's service fails so many calls that this is a problem, and not only a warning. */
function failsManyCalls({ code, severity, service }: ClusterFinding): boolean {
  return FAILED_CALLS.has(code) && severity === "problem" && service !== "consensus";
}

/** Returns a key for a finding that stays the same when its numbers change. */
function effectKeyOf(finding: ClusterFinding): string {
  return `${nameOf(finding)} ${FAILED_CALLS.has(finding.code) ? "calls" : finding.code}`;
}

/** The states of a service or node are one problem, so that a change from one to the next posts nothing. */
function keyOf(finding: ClusterFinding): string {
  const { headline, subject = "" } = finding;
  if (headline !== undefined) return nameOf(finding);
  // A failing backup that goes down must not be posted as resolved.
  const code = finding.code === "backup-down" ? "backup-failing" : finding.code;
  const bounded = subject.length > TITLE_LENGTH_MAX ? Bun.hash(subject).toString(16) : subject;
  return [nameOf(finding), code, bounded, ruleOf(finding).isPerNode && finding.nodes[0]].filter(Boolean).join(" ");
}

function nameOf({ service, nodes }: ClusterFinding): string {
  return service ?? `node ${nodes[0]}`;
}

/** The title of a finding has the first clause of its text, without the figures and advice that follow. */
function titleOf(finding: ClusterFinding): string {
  const { service, nodes, headline, text } = finding;
  const lead = ruleOf(finding).namesService ? "" : `${nameOf(finding)}: `;
  const what = headline === undefined ? `${lead}${text.split(/[.,:;]\s/)[0]}` : `${nameOf(finding)} ${headline}`;
  const where = service === undefined || nodes.length === 0 ? "" : ` (${nodes.join(", ")})`;
  return shortened(what + where, TITLE_LENGTH_MAX);
}
