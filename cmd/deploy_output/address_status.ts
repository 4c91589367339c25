import { mapConcurrent, OutcomeError, pollWithin, SECOND, toCellError } from "../../lib/base/mod.ts";
import { findService } from "../../lib/deploy/rollout/mod.ts";
import { askReports } from "../../lib/deploy/verification/mod.ts";
import type { HttpSite, SiteAnswer, SiteVisit } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { EXIT } from "../command/exit_code.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";

/** A public gateway limits the rate of one client's requests. */
const VISITS_AT_ONCE = 4;
/** A gateway on another node answers 502 or 503 until it has heard of the new instances, which takes less than this. */
const SETTLE_MS_MAX = 3 * SECOND;

/** An address that a deploy has printed. */
export interface Address extends Pick<SiteVisit, "host" | "path" | "listener"> {
  readonly url: string;
  readonly site: HttpSite;
  /** The agent of the node whose gateway serves the address. */
  readonly gateway: Pick<AgentClient, "visitSite">;
}

/** Requests each address through its gateway, and prints the status. Throws OutcomeError for a status from 500. */
export async function sayAddressStatus(agent: AgentClient, addresses: readonly Address[]): Promise<void> {
  const services = [...new Set(addresses.map(({ site }) => site.service))];
  const found = await Promise.all(services.map((service) => findService(agent, service)));
  // A request would start a sleeping service, which may be waiting for its data.
  const { sleeping = [], awake = [] } = Object.groupBy(
    services,
    (_, index) => found[index]?.wanted === 0 ? "sleeping" : "awake",
  );
  for (const service of sleeping) say(`${service} sleeps, so its addresses were not tried`);
  if (awake.length === 0) return;
  const tried = addresses.filter(({ site }) => awake.includes(site.service));
  const [answers, { reports }] = await Promise.all([
    mapConcurrent(tried, VISITS_AT_ONCE, visitUntilSettled),
    askReports(agent, awake, performance.now()),
  ]);
  const failing = new Set<string>();
  for (const [index, answer] of answers.entries()) {
    const { url, site: { service, allowFrom } } = tried[index]!;
    const port = reports.find((report) => report.service === service && report.port !== undefined)?.port;
    const ofImage = port === undefined ? "" : ` (from port ${port} of the image)`;
    if (typeof answer === "string") warn([`GET ${url}: ${answer}`]);
    else if (answer.status >= 500) {
      warn([`GET ${url}: ${answer.status}${ofImage}`]);
      failing.add(service);
    } else if (answer.status === 404 && allowFrom) say(`GET ${url}: 404, as for any visitor outside allow_from`);
    else say(`GET ${url}: ${answer.status}${answer.location ? ` to ${answer.location}` : ""}${ofImage}`);
  }
  if (failing.size > 0) throw new OutcomeError([...failing].map(failureText).join("\n"), EXIT.failed);
}

/** Returns the answer to a request, or the reason why there is none. */
function visitUntilSettled(
  { gateway, site: { service }, host, path, listener }: Address,
): Promise<SiteAnswer | string> {
  const visit = (): Promise<SiteAnswer | string> =>
    gateway.visitSite({ service, host, path, listener }).catch((error: unknown) => toCellError(error).message);
  const isSettled = (answer: SiteAnswer | string): boolean =>
    typeof answer !== "object" || ![502, 503].includes(answer.status);
  return pollWithin(SETTLE_MS_MAX, visit, isSettled, { intervalMs: SETTLE_MS_MAX / 6 });
}

function failureText(service: string): string {
  const advice = `See cell logs ${service}; cell rollback goes back`;
  return `${service} is deployed, but answers its visitors with an error. ${advice}`;
}
