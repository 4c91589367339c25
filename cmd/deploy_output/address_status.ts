import { mapConcurrent, toCellError } from "../../lib/base/mod.ts";
import { askLooks } from "../../lib/deploy/look/mod.ts";
import type { HttpSite, SiteAnswer, SiteVisit } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, findKept, ignoreOlderServer } from "../../lib/service/agent_client/mod.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";

/** A public gateway limits the rate of one client's requests. */
const VISITS_AT_ONCE = 4;

/** An address that a deploy has printed. */
export interface Address extends Pick<SiteVisit, "host" | "path" | "listener"> {
  readonly url: string;
}

/** Requests each address of a site through the gateway on the node of `gateway`, and prints the status. */
export async function sayAddressStatus(
  agent: AgentClient,
  gateway: Pick<AgentClient, "visitSite">,
  { service, allowFrom }: HttpSite,
  addresses: readonly Address[],
): Promise<void> {
  if (addresses.length === 0) return;
  const kept = await findKept(agent, service);
  // A request would start the service, which may be waiting for its data.
  const isAsleep = kept
    ? kept.wanted === 0
    : (await agent.status()).services.some(({ name, state }) => name === service && state === "idle");
  if (isAsleep) return say(`${service} sleeps, so its addresses were not tried`);
  const visit = ({ host, path, listener }: Address): Promise<SiteAnswer | string | undefined> =>
    gateway.visitSite({ service, host, path, listener }).catch(ignoreOlderServer)
      .catch((error: unknown) => toCellError(error).message);
  const [answers, { looks }] = await Promise.all([
    mapConcurrent(addresses, VISITS_AT_ONCE, visit),
    askLooks(agent, [{ service, where: kept ? "cluster" : "node" }], performance.now()),
  ]);
  const port = looks.find((look) => look.port !== undefined)?.port;
  const ofImage = port === undefined ? "" : ` (from port ${port} of the image)`;
  for (const [index, answer] of answers.entries()) {
    const { url } = addresses[index]!;
    if (answer === undefined) continue;
    if (typeof answer === "string") warn([`GET ${url}: ${answer}`]);
    else if (answer.status >= 500) warn([`GET ${url}: ${answer.status}${ofImage}. See: cell logs ${service}`]);
    else if (answer.status === 404 && allowFrom) say(`GET ${url}: 404, as for any visitor outside allow_from`);
    else say(`GET ${url}: ${answer.status}${answer.location ? ` to ${answer.location}` : ""}${ofImage}`);
  }
}
