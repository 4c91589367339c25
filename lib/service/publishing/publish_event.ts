import type { Published } from "../agent_api/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { ownService } from "../process/mod.ts";
import { installedModules } from "../loader/mod.ts";
import { openService } from "../client/mod.ts";
import type { Delay } from "./event_delay.ts";
import { EventPublisher, type EventSender, PUBLISHING } from "./event_publisher.ts";

let publisher: EventPublisher | undefined;
let send: EventSender | undefined;

/** Gives this thread's events to `sender` instead of the agent. To be called before the first event. */
export function sendEventsThrough(sender: EventSender): void {
  send = sender;
}

/** Publishes an event from a process that the binary runs, with the type that its source declares. */
export function publishEvent(name: string, value: unknown, delay?: Delay): Promise<Published> {
  const callerService = ownService();
  publisher ??= new EventPublisher(
    openService(NUCLEUS, { ...PUBLISHING, ...(callerService !== undefined && { callerService }) }),
    installedModules()?.publishes,
    send,
  );
  return publisher.publish(name, value, delay);
}
