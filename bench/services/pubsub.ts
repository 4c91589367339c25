import { event, method } from "cell";
import { type EventFigures, type EventRound, type Found, handleFound, runRound } from "../load/event_load.ts";

const found = event<Found>("yield-found");

export const onFound = method({ on: "yield-found", shardBy: "protocol" }, (one: Found): void => handleFound(one));

export function round(asked: EventRound): Promise<EventFigures> {
  return runRound(found, asked);
}
