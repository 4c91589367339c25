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
}

/**
 * Requests each address of a site through the gateway on the node of `gateway`, and prints the status. Throws OutcomeError
 * for a status from 500.
 */
export async function sayAddressStatus(
  agent: AgentClient,
  gateway: Pick<AgentClient, "visitSite">,
  { service, allowFrom }: HttpSite,
  addresses: readonly Address[],
): Promise<void> {
  if (addresses.length === 0) return;
  const found = await findService(agent, service);
  // A request would start the service, which may be waiting for its data.
  if (found?.wanted === 0) return say(`${service} sleeps, so its addresses were not tried`);
  const visit = ({ host, path, listener }: Address): Promise<SiteAnswer | string> =>
    gateway.visitSite({ service, host, path, listener })
      .catch((error: unknown) => toCellError(error).message);
  const isSettled = (answer: SiteAnswer | string): boolean =>
    typeof answer !== "object" || ![502, 503].includes(answer.status);
  const visitUntilSettled = (address: Address) =>
    pollWithin(SETTLE_MS_MAX, () => visit(address), isSettled, { intervalMs: SETTLE_MS_MAX / 6 });
  const [answers, { reports }] = await Promise.all([
    mapConcurrent(addresses, VISITS_AT_ONCE, visitUntilSettled),
    askReports(agent, [service], performance.now()),
  ]);
  const port = reports.find((report) => report.port !== undefined)?.port;
  const ofImage = port === undefined ? "" : ` (from port ${port} of the image)`;
  for (const [index, answer] of answers.entries()) {
    const { url } = addresses[index]!;
    if (typeof answer === "string") warn([`GET ${url}: ${answer}`]);
    else if (answer.status >= 500) warn([`GET ${url}: ${answer.status}${ofImage}`]);
    else if (answer.status === 404 && allowFrom) say(`GET ${url}: 404, as for any visitor outside allow_from`);
    else say(`GET ${url}: ${answer.status}${answer.location ? ` to ${answer.location}` : ""}${ofImage}`);
  }
  if (answers.some((answer) => typeof answer === "object" && answer.status >= 500)) {
    const advice = `See cell logs ${service}; cell rollback goes back`;
    throw new OutcomeError(`${service} is deployed, but answers its visitors with an error. ${advice}`, EXIT.failed);
  }
}
