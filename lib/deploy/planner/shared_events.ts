import { nameList } from "../../base/mod.ts";
import type { ServiceEvents } from "../../schema/mod.ts";
import { type AgentClient, serviceOwners, withoutStage } from "../../service/agent_client/mod.ts";
import { knownParties } from "../consequences/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";

/** A service, and the events that it publishes or handles. */
interface EventUser {
  readonly service: string;
  readonly events: readonly string[];
}

/** Warns if a prefixed service begins to use an event of another application, because the prefix suggests isolation. */
export async function checkSharedEvents(context: Context, { owner, packages }: Draft): Promise<void> {
  if (!owner?.prefixed.length) return;
  const declared = packages.flatMap(({ service, events }) => events ? [userOf(service, events)] : []);
  if (declared.length === 0) return;
  const running = (await knownParties(context)).map((party) => userOf(party.service, party));
  for (const user of declared) {
    report(context, "events-shared", user.service, await sharedEventWarnings(context.agent, owner.name, user, running));
  }
}

/** Returns a warning for each `running` service of another application that uses an event which is new to `user`. */
export async function sharedEventWarnings(
  agent: AgentClient,
  app: string,
  user: EventUser,
  running: readonly EventUser[],
): Promise<string[]> {
  const eventsOf = (service: string): Set<string> =>
    new Set(running.filter((one) => one.service === service).flatMap(({ events }) => events));
  const added = new Set(user.events).difference(eventsOf(user.service));
  const sharing = running.filter(({ events }) => events.some((event) => added.has(event)));
  const owners = await serviceOwners(agent, sharing.map(({ service }) => service));
  return owners.filter((other) => withoutStage(other.app) !== app).map((other) =>
    `${user.service} shares ${nameList([...added.intersection(eventsOf(other.service))])} with ${other.service} of ` +
    `the application ${other.app}. Events get no prefix: to keep them apart, give yours other names`
  );
}

function userOf(service: string, { publishes, handles }: ServiceEvents): EventUser {
  const handled = Object.values(handles).filter(({ cron }) => cron === undefined).map(({ on }) => on);
  return { service, events: [...Object.keys(publishes), ...handled] };
}
