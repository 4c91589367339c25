import type { EventParty } from "../agent_api/mod.ts";
import { answerWithin, SECOND, toCellError } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import type { ServiceEvents } from "../../schema/mod.ts";
import { problemLines } from "../../schema/typescript/mod.ts";
import { localAgent, ReconnectingStream } from "../network/mod.ts";
import { openService } from "../client/mod.ts";
import { type DeclaredEvents, eventIncompatibilities } from "./event_compatibility.ts";
import { PUBLISHING } from "./event_publisher.ts";
import { readParties } from "./known_event_types.ts";

/** How long the service's start waits for the agent to confirm the registration. */
const REGISTER_MS_MAX = 5 * SECOND;

/**
 * Registers the events of a service that has no manifest with the agent, and again whenever a new agent starts, until
 * the result is closed. Resolves when new events will reach the service, or at once if no agent runs.
 */
export async function registerEvents(
  { name, instance }: { name: string; instance: string },
  events: ServiceEvents,
  log: (line: string) => void,
): Promise<{ close(): void }> {
  const agent = localAgent();
  const answered = Promise.withResolvers<void>();
  let told = "";
  const registration = new ReconnectingStream<boolean>({
    // Treat an agent whose network is off as online, because registering events needs no network.
    agent: { state: () => agent.state() === "offline" ? "online" : agent.state() },
    open: () => agent.stream("offerEvents", [name, instance, JSON.stringify(events)]),
    onItem: () => answered.resolve(),
    onError: ({ code, message }) => {
      if (code !== "UNAVAILABLE" && message !== told) log(`warning: ${name} gets no events: ${told = message}`);
      answered.resolve();
    },
  });
  if (agent.state() !== "absent") await answerWithin(answered.promise, REGISTER_MS_MAX, () => {});
  else if (Object.keys(events.handles).length > 0) {
    log(`warning: ${name} gets events once the node agent runs: cell up`);
  } else if (Object.keys(events.publishes).length > 0) {
    log(`warning: ${name} can publish events once the node agent runs: cell up`);
  }
  return registration;
}

/**
 * Warns if a file's event types do not match the cluster's. A deploy would be refused, but a file in development may
 * still run.
 */
export async function warnOfIncompatibleEvents(declared: DeclaredEvents, log: (line: string) => void): Promise<void> {
  let parties: EventParty[] = [];
  if (localAgent().state() !== "absent") {
    const agent = openService(NUCLEUS, { ...PUBLISHING, timeoutMs: REGISTER_MS_MAX });
    try {
      parties = await agent.call("eventParties", []) as EventParty[];
    } catch (error) {
      log(`warning: the types of its events were not compared with the cluster's: ${toCellError(error).message}`);
    }
    await agent.close();
  }
  for (const line of problemLines(eventIncompatibilities(declared, readParties(parties)))) log(`warning: ${line}`);
}
