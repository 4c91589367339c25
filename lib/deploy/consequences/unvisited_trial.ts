import { programSettings } from "../../package/mod.ts";
import { askNodes } from "../../service/agent_client/mod.ts";
import { type Context, type PreviewedRelease, report } from "../model/mod.ts";

/** After a release with `[cell.http]` has replaced another, tells the user if no request reached it during its trial. */
export async function reportIfUnvisited(
  context: Context,
  { built, request, target }: PreviewedRelease,
): Promise<void> {
  if (request.observeMs === 0 || programSettings(built.config).http === undefined) return;
  const { agent } = context;
  const { service } = built;
  const isOnAnyNode = target.kind !== "node";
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
