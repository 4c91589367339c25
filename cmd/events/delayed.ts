import { sum } from "../../lib/base/mod.ts";
import type { DelayedStatus } from "../../lib/service/agent_api/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { formatDuration } from "../options/duration.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { leftColumns, titledTable } from "../terminal/table.ts";
import { warn } from "../terminal/warn.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { isListed } from "../options/service_name.ts";
import { stagedEvent } from "../../lib/schema/mod.ts";
import { currentStage } from "../../lib/host/home/mod.ts";
import { reportGaps, shutDownNodes } from "../command/incomplete_answer.ts";

/** `cell events delayed` */
export function delayedCommand(): AnyCommand {
  return createSubcommand("delayed", "list the events that are not due yet", {
    description: "List the delayed events, the next one first. cell events drop ID cancels one.",
    examples: [["cell events delayed", "of all names"], ["cell events delayed reminder", "of one name"]],
  })
    .argument("[event]", "the name of an event", (name) => stagedEvent(name, currentStage()))
    .option("--json", "print [{ id, event, key, node, dueAt }]")
    .action(async (name, _, delayed) => {
      await using agent = await connectToAgent();
      const [{ events: all, silent }, counts, members] = await Promise.all([
        agent.delayedEvents(name),
        agent.delayedStatus(),
        agent.members(),
      ]);
      const events = all.filter(({ event }) => isListed(event));
      const columns = leftColumns(["ID", "EVENT", "KEY", "NODE", "DUE"]);
      const rows = events.map(({ id, event, key, node, dueAt }) => [id, event, key ?? "-", node, timeText(dueAt)]);
      if (delayed.optsWithGlobals().json) await printJson(events);
      else if (events.length === 0) say("there are no delayed events");
      else await printLines(titledTable(columns, rows, stdoutStyle()));
      const total = sum(
        counts.filter(({ event }) => event === (name ?? event) && isListed(event)).map(({ count }) => count),
      );
      if (total > events.length) warn([`these are ${events.length} of ${total}: each node lists its next 1,000`]);
      const absent = [...silent, ...shutDownNodes(members)];
      if (absent.length > 0) reportGaps([`the events of ${absent.join(", ")} are not listed: no answer came`]);
    });
}

/** The line of `cell events` for the delayed events of one name. */
export function delayedLine({ event, count, nextAt }: DelayedStatus): string {
  return `${event}  delayed ${count}  next ${timeText(nextAt)}`;
}

/** Formats a time with its distance from now: `2027-03-01 03:00:00 UTC (in 5 h 10 m)`. */
export function timeText(time: Date, timeZone = "UTC"): string {
  const aheadMs = time.getTime() - Date.now();
  const distance = aheadMs >= 0 ? `in ${formatDuration(aheadMs)}` : `${formatDuration(-aheadMs)} ago`;
  // Swedish dates are written as in ISO 8601.
  return `${time.toLocaleString("sv", { timeZone })} ${timeZone} (${distance})`;
}
