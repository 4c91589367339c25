import { CellError, stagedName } from "../../base/mod.ts";
import { EVENT_NAME } from "./handler_options.ts";
import { CRON_EVENT } from "./service_events.ts";

/**
 * Returns an event's name qualified with a stage (a separate deployment of an application). A schedule's event keeps
 * its name, since it reaches only one method. Throws INVALID_ARGUMENT.
 */
export function stagedEvent(event: string, stage: string | undefined): string {
  if (stage === undefined || event === CRON_EVENT || !EVENT_NAME.test(event)) return event;
  const name = stagedName(event, stage);
  if (EVENT_NAME.test(name)) return name;
  throw new CellError(
    "INVALID_ARGUMENT",
    `the event ${name} has more than 128 characters. Shorten its name or the stage's`,
  );
}
