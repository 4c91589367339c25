import { answerWithin, SECOND } from "../../base/mod.ts";
import type { ServiceEvents } from "../../schema/mod.ts";
import { ConnectedStream, localAgent, StandingStream } from "../network/mod.ts";

/** The service starts without the agent's word after this long. */
const OFFER_MS_MAX = 5 * SECOND;

/**
 * Tells the agent, and each later one, the events of a service that has no manifest. Resolves when events published from now
 * on reach it, or at once without an agent. The offer stands until it is closed.
 */
export async function offerEvents(
  { name, instance }: { name: string; instance: string },
  events: ServiceEvents,
  log: (line: string) => void,
): Promise<{ close(): void }> {
  const agent = localAgent();
  const answered = Promise.withResolvers<void>();
  let told = "";
  const offer = new StandingStream<boolean>({
    // Events need no network.
    agent: { state: () => agent.state() === "offline" ? "online" : agent.state() },
    open: () => new ConnectedStream("offerEvents", [name, instance, JSON.stringify(events)]),
    onItem: () => answered.resolve(),
    onError: ({ code, message }) => {
      if (code !== "UNAVAILABLE" && message !== told) log(`warning: ${name} gets no events: ${told = message}`);
      answered.resolve();
    },
  });
  if (agent.state() !== "absent") await answerWithin(answered.promise, OFFER_MS_MAX, () => {});
  else if (Object.keys(events.handles).length > 0) {
    log(`warning: ${name} gets events once the node agent runs: cell up`);
  }
  return offer;
}
