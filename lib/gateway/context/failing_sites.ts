import { MINUTE } from "../../base/mod.ts";
import type { CatalogInstance } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";

/** A service is judged by this many of its latest answers, so the verdict needs no particular rate of requests. */
const ANSWERS_MAX = 10;
/** Fewer failures may be one visitor's bad luck. */
const FAILURES_MIN = 3;
/** Older answers do not count, or a repaired site without visitors would fail the check for good. */
const ANSWER_AGE_MS_MAX = 1 * MINUTE;
/** The statuses of a failed server. Others, such as the 501 for a scanner's odd method, blame the request. */
const FAILURES: ReadonlySet<number> = new Set([500, 502, 503, 504]);
/** The gateway's own redirect to HTTPS, which succeeds whatever the site does. */
const TO_HTTPS = 308;

type Instance = Pick<CatalogInstance, "service" | "nodeId" | "instance" | "release">;

interface Answers {
  /** The latest answers since the first failure, oldest first. */
  readonly latest: { readonly status: number; readonly atMs: number }[];
  /** The instances in the cluster at the last failure. */
  instances: readonly Instance[];
}

/** Judges services by the answers that this gateway has given to their visitors. It sends no request itself. */
export class FailingSites {
  /** Only services with a failure among their latest answers, so that a healthy site costs one lookup. */
  readonly #answers = new Map<string, Answers>();

  /** `instances` returns the cluster's running instances. */
  constructor(
    private readonly instances: () => readonly Instance[],
    private readonly nowMs: () => number = () => performance.now(),
  ) {}

  /**
   * Returns a finding for each service that has failed most of its latest requests. `discover` lists the instances
   * without the delay of `instances`, so that a check right after a restart passes.
   */
  async findings(discover: () => Promise<readonly Instance[]> | undefined): Promise<KnownFinding[]> {
    const sinceMs = this.nowMs() - ANSWER_AGE_MS_MAX;
    const findings: KnownFinding[] = [];
    for (const [service, { latest, instances }] of [...this.#answers]) {
      const recent = latest.filter(({ atMs }) => atMs >= sinceMs);
      const failed = recent.filter(({ status }) => FAILURES.has(status));
      if (failed.length < FAILURES_MIN || 2 * failed.length <= recent.length) continue;
      const running = namesOf(service, await discover() ?? this.instances());
      // An instance that has started since, as after a restart or a rollback, has failed nobody yet.
      if (!running.isSubsetOf(namesOf(service, instances))) {
        this.#answers.delete(service);
        continue;
      }
      const advice = running.size > 0
        ? `See cell logs ${service}`
        : `No instance of it runs. If it is stopped, cell restart ${service} starts it`;
      const text = `${failed.length} of the last ${recent.length} requests were answered with ${failed.at(-1)!.status}`;
      findings.push({ code: "site-failing", service, text: `${text}. ${advice}` });
    }
    return findings;
  }

  /** Notes the status with which a request for an existing service was answered. */
  onAnswer(service: string, status: number): void {
    const isFailure = FAILURES.has(status);
    let answers = this.#answers.get(service);
    if (!isFailure && (answers === undefined || status >= 400 || status === TO_HTTPS)) return;
    if (answers === undefined) this.#answers.set(service, answers = { latest: [], instances: [] });
    if (isFailure) answers.instances = this.instances();
    if (answers.latest.push({ status, atMs: this.nowMs() }) > ANSWERS_MAX) answers.latest.shift();
    if (!answers.latest.some((one) => FAILURES.has(one.status))) this.#answers.delete(service);
  }
}

function namesOf(service: string, instances: readonly Instance[]): Set<string> {
  const own = instances.filter((one) => one.service === service);
  return new Set(own.map(({ nodeId, instance, release }) => `${nodeId} ${instance} ${release}`));
}
