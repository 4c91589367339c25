import { nextOccurrenceMs, type ServiceEvents } from "../../lib/schema/mod.ts";
import type { ScheduleStatus } from "../../lib/service/agent_api/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { timeText } from "./delayed.ts";
import { stagedHandler } from "../options/service_name.ts";

/** `cell events run` */
export function runCommand(): AnyCommand {
  return createSubcommand("run", "run a schedule now", {
    description:
      "Add a run of a scheduled method or program, and print its id. It starts when no other run is going on.",
    examples: [["cell events run shop.report", "a method"], ["cell events run cleanup", "a service with one schedule"]],
  })
    .argument("<handler>", "SERVICE.METHOD, or SERVICE", stagedHandler)
    .option("--json", "print { id }")
    .action(async (handler, _, run) => {
      await using agent = await connectToAgent();
      const id = await agent.runSchedule(handler);
      await (run.optsWithGlobals().json ? printJson({ id }) : printLines([id]));
      if (!run.optsWithGlobals().json) {
        say(`cell events shows its result, and cell logs ${handler.split(".")[0]} its output`);
      }
    });
}

/** The line of `cell events` for a schedule. */
export function scheduleLine({ handler, cron, timeZone, last, nextAt }: ScheduleStatus): string {
  const result = last === null
    ? "-"
    : `${last.error === null ? "ok" : "failed"} ${timeText(last.scheduledAt, timeZone)}`;
  return `${handler}  cron "${cron}"  last ${result}  next ${timeText(nextAt, timeZone)}`;
}

/** Prints the next run time of each schedule of a release. */
export function sayNextRuns(service: string, events: ServiceEvents | undefined): void {
  for (const [method, { cron, timeZone }] of Object.entries(events?.handles ?? {})) {
    if (cron === undefined) continue;
    say(
      `${service}.${method} runs next at ${
        timeText(new Date(nextOccurrenceMs({ cron, timeZone }, Date.now())), timeZone)
      }`,
    );
  }
}

/**
 * Returns a command that runs a release's first schedule now. A plain `cell call` could overlap with a scheduled run.
 */
export function scheduleExample(service: string, events: ServiceEvents | undefined): string | undefined {
  const [method] = Object.entries(events?.handles ?? {}).find(([, { cron }]) => cron !== undefined) ?? [];
  return method && `cell events run ${service}.${method}`;
}
