import { CellError, didYouMean, UsageError } from "../../lib/base/mod.ts";
import { currentStage } from "../../lib/host/home/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { readParties } from "../../lib/service/mod.ts";
import { type AnyCommand, createCommand, createSubcommand } from "../command/command.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { listDeadLetters, retryAll } from "./all_dead_letters.ts";
import { delayedCommand, delayedLine } from "./delayed.ts";
import { runCommand, scheduleLine } from "./schedules.ts";
import { deadLines, letterJson, letterLines, statusLines } from "./status_format.ts";
import { withReasons } from "./backlog_reasons.ts";
import { isHandlerListed, isListed, stagedHandler } from "../options/service_name.ts";
import { reportGaps, shutDownNodes } from "../command/incomplete_answer.ts";

/** `cell events` */
export function command(): AnyCommand {
  const events = createCommand("events", {
    description: "Show the schedules, and how many events wait, run and were given up.",
    examples: [
      ["cell events dead", "the events that were given up, with their errors"],
      ["cell events retry ID", "give one to its handler again"],
      ["cell events retry --all shop.bill", "all of one handler, in order"],
    ],
    notes: "Declare a handler with method({ on: NAME }, fn); see `cell help guide events`.",
  }).helpCommand(false).allowExcessArguments().option(
    "--json",
    "print { handlers, schedules, delayed, ... }",
  );
  const actions = [deadCommand(), delayedCommand(), runCommand(), settleCommand("retry"), settleCommand("drop")];
  for (const action of actions) events.addCommand(action);
  return events.action(({ json }) => {
    const [action] = events.args;
    if (action === undefined) return showStatus(json === true);
    const names = events.commands.map((one) => one.name());
    throw new UsageError(
      `there is no action "${action}".${didYouMean(action, names) || " Expected dead, delayed, run, retry or drop."}`,
    );
  });
}

async function showStatus(json: boolean): Promise<void> {
  await using agent = await connectToAgent();
  const [status, allParties] = await Promise.all([agent.eventsStatus(), agent.eventParties()]);
  const [allDelayed, allSchedules] = await Promise.all([agent.delayedStatus(), agent.schedules()]);
  const handlers = await withReasons(agent, status.handlers.filter(isHandlerListed), allParties);
  const silent = [...status.silent, ...shutDownNodes(await agent.members())];
  const parties = allParties.filter(({ service }) => isListed(service));
  const delayed = allDelayed.filter(({ event }) => isListed(event));
  const schedules = allSchedules.filter(isHandlerListed);
  const published = new Set(readParties(parties).flatMap(({ publishes }) => Object.keys(publishes)));
  const unhandled = [...published].filter((name) => !handlers.some(({ event }) => event === name)).sort();
  if (silent.length > 0) reportGaps([`the events of ${silent.join(", ")} are not counted: no answer came`]);
  if (json) return await printJson({ handlers, unhandled, schedules, delayed, silent });
  if (handlers.length + unhandled.length + delayed.length === 0) {
    say("no service handles or publishes events: see `cell help guide events`");
  } else {await printLines([
      ...statusLines(handlers, unhandled),
      ...schedules.map(scheduleLine),
      ...delayed.map(delayedLine),
    ]);}
  warn(schedules.flatMap(({ problems }) => problems));
}

function deadCommand(): AnyCommand {
  return createSubcommand("dead", "list the events that were given up, or show one", {
    description:
      "List the dead letters: events that a handler refused, or that failed in every retry. They stay until you retry or drop them.",
    examples: [["cell events dead", "all, oldest first"], [
      "cell events dead ID",
      "one, with its value and whole error",
    ]],
  })
    .argument("[id]", "the id of an event")
    .option("--json", "print [{ id, event, handler, attempts, code, error, ... }]")
    .action(async (id, _, dead) => {
      await using agent = await connectToAgent();
      const letters = (await (id === undefined ? listDeadLetters(agent) : agent.deadLetters(id))).filter(
        isHandlerListed,
      );
      if (id !== undefined && letters.length === 0) {
        throw new CellError("NOT_FOUND", `there is no dead letter ${id}: cell events dead lists them`);
      }
      if (dead.optsWithGlobals().json) return await printJson(letters.map(letterJson));
      if (letters.length === 0) return say("there are no dead letters");
      if (id === undefined) return await printLines(deadLines(letters, Date.now(), stdoutStyle()));
      await printLines(letters.flatMap((letter) => ["", ...letterLines(letter)]).slice(1));
    });
}

const SETTLE = {
  retry: {
    summary: "give a dead event to its handlers again",
    description: "Deliver dead letters again to the handlers that failed, with the same id and a new set of retries.",
    done: "goes again to",
  },
  drop: {
    summary: "delete a dead, waiting or delayed event",
    description: "Delete dead events for good, or events that wait or are delayed.",
    done: "is dropped for",
  },
};

function settleCommand(action: keyof typeof SETTLE): AnyCommand {
  const { summary, description, done } = SETTLE[action];
  const command = createSubcommand(action, summary, {
    description,
    examples: [[`cell events ${action} ID`, "an id that cell events dead lists"]],
  })
    .argument("[ids...]", "the ids of the events")
    .option("--json", "print [{ id, handlers }]");
  if (action === "retry") {
    command.option("--all", "all dead letters, in order; name handlers in place of ids to choose");
  }
  return command.action(async (ids, options, settle) => {
    const { json } = settle.optsWithGlobals();
    if (ids.length === 0 && !("all" in options)) {
      throw new UsageError(`name the id of an event${action === "retry" ? ", or use --all" : ""}`);
    }
    await using agent = await connectToAgent();
    if ("all" in options) return await retryAll(agent, ids.map(stagedHandler), json === true);
    if (currentStage() !== undefined) await assertInStage(agent, ids);
    const settled = [];
    for (const id of new Set(ids)) {
      const handlers = await agent[`${action}Event`](id);
      settled.push({ id, handlers });
      if (!json) say(`${id} ${done} ${handlers.join(", ")}`);
    }
    if (json) await printJson(settled);
  });
}

/** Throws NOT_FOUND for a dead or delayed event outside of the command's stage. */
async function assertInStage(agent: AgentClient, ids: readonly string[]): Promise<void> {
  const { events: delayed } = await agent.delayedEvents();
  for (const id of ids) {
    const isOwn = (await agent.deadLetters(id)).every(isHandlerListed) &&
      delayed.every((one) => one.id !== id || isListed(one.event));
    if (!isOwn) throw new CellError("NOT_FOUND", `the event ${id} is outside of the stage ${currentStage()}`);
  }
}
