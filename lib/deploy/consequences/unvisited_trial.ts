import { askNodes } from "../../service/agent_client/mod.ts";
import { type Context, report } from "../model/mod.ts";

/**
 * Tells the user if no HTTP request reached a new release's instances during the observation period after its deploy.
 */
export async function reportIfUnvisited(context: Context, service: string, isOnAnyNode: boolean): Promise<void> {
  const { agent } = context;
  const found = isOnAnyNode ? await agent.discover(service) : [];
  const members = (await agent.members()).filter(({ id }) => found.some(({ nodeId }) => nodeId === id));
  const answers = isOnAnyNode
    ? (await askNodes(members, (other) => other.instances())).map(({ value }) => value)
    : [await agent.instances()];
  if (answers.includes(undefined)) return;
  const loads = answers.flat().flatMap((one) => one?.service === service && one.load !== null ? [one.load] : []);
  if (loads.length === 0 || loads.some(({ calls, inFlight }) => calls + inFlight > 0)) return;
  const text =
    `${service} got no request during its trial, so only its health check is tested. --observe makes a trial longer`;
  report(context, "trial-unvisited", service, text);
}
