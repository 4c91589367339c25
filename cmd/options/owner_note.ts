import {
  answerWithin,
  CellError,
  CLUSTER_SERVICES,
  fullName,
  prefixedName,
  SECOND,
  tolerating,
} from "../../lib/base/mod.ts";
import { isServiceName, ownScope } from "../../lib/host/home/mod.ts";
import { ownerText, serviceOwners, tryAgent, withoutStage } from "../../lib/service/agent_client/mod.ts";
import { say } from "../terminal/stderr.ts";

/** The longest delay of a command for the sake of this note. */
const ANSWER_MS_MAX = 2 * SECOND;

/** Names the application that owns a service, unless the working folder is in that application. */
export async function sayOwner(
  name: string,
  { isChanging, isInProject }: Record<"isChanging" | "isInProject", boolean>,
): Promise<void> {
  if (!isServiceName(name) || CLUSTER_SERVICES.includes(name)) return;
  const apps = isInProject ? await import("../../lib/project/app/mod.ts") : undefined;
  // A faulty cell.toml must not keep a service from being stopped.
  const here = tolerating(CellError, () => apps?.appAround("."));
  if (here === undefined && !isChanging) return;
  const service = fullName(name, ownScope());
  const asking = tryAgent(ANSWER_MS_MAX, (agent) => serviceOwners(agent, [service]));
  const [owner] = await answerWithin(asking, ANSWER_MS_MAX) ?? [];
  if (owner !== undefined && withoutStage(owner.app) !== here?.name) say(`note: ${ownerText(owner)}`);
  if (here?.prefixed.includes(name)) say(`note: the ${name} of ${here.name} is named ${prefixedName(name, here)}`);
}
