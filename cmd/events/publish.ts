import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { CellError, counted, didYouMean, jsonText, UsageError } from "../../lib/base/mod.ts";
import { currentStage, NUCLEUS } from "../../lib/host/home/mod.ts";
import {
  assertEventName,
  DELAY_MS_MAX,
  delayOf,
  EventPublisher,
  openService,
  PUBLISHING,
  readParties,
} from "../../lib/service/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { durationWithin } from "../options/duration.ts";
import { say } from "../terminal/stderr.ts";
import { stdinJson } from "../terminal/stdin_json.ts";
import { printLines } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { eventOfArguments, eventOfJson } from "./parse_event.ts";
import { isListed } from "../options/service_name.ts";
import { stagedEvent } from "../../lib/schema/mod.ts";

/** `cell publish` */
export function command(): AnyCommand {
  return createCommand("publish", {
    description: "Publish an event. Prints its id and how many handlers get it, once it is on disk.",
    examples: [
      ["cell publish yield-found protocol=aave amountUsd:=5", "fields, as for cell call"],
      [`cell publish reminder '{"user":"ada"}' --after 10m`, "JSON, delivered in ten minutes"],
      ["cell publish yield-found - < found.jsonl", "an event for each value, in order"],
    ],
    notes: "Its type is checked. Without handlers it is no error, and it is not kept.\n" +
      'In code: await event<T>("NAME")({ ... }). See `cell help guide events`.',
  })
    .argument("<event>", "the event's name", (name) => stagedEvent(name, currentStage()))
    .argument("[fields...]", "key=text, key:=json, JSON, or - for stdin")
    .option("--after <duration>", "deliver it after this time, at most 366d", durationWithin(0, DELAY_MS_MAX))
    .option("--json", "print { id, event, handlers } on a line")
    .action(async (name, words, { json, after }) => {
      assertEventName(name);
      const isStdin = words.includes("-");
      if (isStdin && words.length > 1) {
        throw new UsageError('"-" takes the events from stdin: give no fields beside it');
      }
      await using agent = await connectToAgent();
      const publishingService = openService(NUCLEUS, PUBLISHING);
      const publisher = new EventPublisher(publishingService);
      let handlersMax: number | undefined;
      const publish = async (value: unknown): Promise<void> => {
        const delay = after === undefined ? undefined : delayOf(name, { after });
        const { id, handlers } = await publisher.publish(name, value, delay);
        handlersMax = Math.max(handlersMax ?? 0, handlers.length);
        await printLines([
          json ? jsonText({ id, event: name, handlers }) : `${id}  ${counted(handlers.length, "handler")}`,
        ]);
      };
      try {
        if (isStdin) await publishStdin(publisher, name, publish);
        else await publish(eventOfArguments(name, words, await publisher.known(name), warnOnce));
      } finally {
        await publishingService.close();
      }
      if (handlersMax !== 0 || json) return;
      const handled = readParties(await agent.eventParties()).flatMap(({ handles }) => Object.values(handles));
      const names = [...new Set(handled.map(({ on }) => on))].filter(isListed);
      say(
        names.includes(name)
          ? `no handler of ${name} wants this key, so nothing is kept`
          : `no method handles ${name}, so nothing is kept.${didYouMean(name, names)}`,
      );
    });
}

/** Publishes the JSON values of stdin in sequence. Stops at the first failure, and reports its line. */
async function publishStdin(
  publisher: EventPublisher,
  name: string,
  publish: (value: unknown) => Promise<void>,
): Promise<void> {
  for await (const { line, value } of stdinJson()) {
    try {
      await publish(eventOfJson(value, await publisher.known(name), warnOnce));
    } catch (error) {
      if (!(error instanceof CellError)) throw error;
      throw new CellError(error.code, `stdin, line ${line}: ${error.message}`, { cause: error });
    }
  }
}

let lastWarning: string | undefined;

/**
 * Prints a warning unless it equals the previous one. Many events from stdin would otherwise repeat the same warning.
 */
function warnOnce(line: string): void {
  if (line !== lastWarning) warn([lastWarning = line]);
}
