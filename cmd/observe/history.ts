import { abbreviatedList, counted, MINUTE } from "../../lib/base/mod.ts";
import { nodeFile, nodeIdOfHost, readNodeFile } from "../../lib/host/home/mod.ts";
import type { HistoryQuery } from "../../lib/service/agent_api/mod.ts";
import { ANSWER_MS_MAX, connectToAgent, isAbsent } from "../../lib/service/agent_client/mod.ts";
import {
  askHistory,
  describeEntry,
  Journal,
  mergeHistories,
  selectEntries,
  type Timeline,
  type TimelineEntry,
} from "../../lib/service/history/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { servicesOfApp } from "../options/app_services.ts";
import { isListed, parseObservedName } from "../options/service_name.ts";
import { localTime, parseTimeRange, TIME_FORMS } from "../options/time.ts";
import { isAppOperand } from "../remote/app_operand.ts";
import { onOneLine } from "../terminal/escape_controls.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { leftColumns, table } from "../terminal/table.ts";
import { reportGaps } from "../command/incomplete_answer.ts";

/** The number of lines without `--since`. */
const LINES_DEFAULT = 200;
/** An empty line separates entries that are further apart. */
const QUIET_MS = 10 * MINUTE;

/** `cell history` */
export function command(): AnyCommand {
  return createCommand("history", {
    description: "Show the cluster's deploys, crashes, failovers, reboots and findings of the last 90 days.",
    examples: [
      ["cell history --since 23:00 --until 7am", "last night"],
      ["cell history shop", "one service, and the nodes"],
    ],
    notes: `A time is ${TIME_FORMS}.`,
  })
    .argument(
      "[service]",
      "a service, or . (the application)",
      (text) => isAppOperand(text) ? text : parseObservedName(text),
    )
    .option("--since <time>", `from this time on (default: the last ${LINES_DEFAULT} lines)`)
    .option("--until <time>", "up to this time")
    .option("--by <name>", "only what this person has done, or was refused")
    .option("--json", "print { entries, unasked }")
    .action(async (operand, options) => {
      const range = parseTimeRange(options);
      const named = operand === undefined
        ? undefined
        : isAppOperand(operand)
        ? await servicesOfApp(operand)
        : [operand];
      const { entries: all, unasked } = await readTimeline(range);
      const entries = all.filter(({ service, user }) =>
        (options.by === undefined || user === options.by) &&
        (service === undefined || (named?.includes(service) ?? isListed(service)))
      );
      const shown = options.json || range.since ? entries : entries.slice(-LINES_DEFAULT);
      await (options.json ? printJson({ entries, unasked }) : printLines(timelineLines(shown)));
      const hidden = entries.length - shown.length;
      if (hidden > 0) say(`note: --since 90d shows ${counted(hidden, "earlier line")}`);
      if (!entries.some(({ service }) => named === undefined || service !== undefined)) {
        say(`note: nothing is recorded${named ? ` about ${abbreviatedList(named)}` : ""} in this period`);
      }
      reportGaps(unasked.map(({ node, reason }) => onOneLine(`node ${node} could not be asked: ${reason}`)));
    });
}

/** Formats entries as a table, with one line for each whatever its texts hold. */
export function timelineLines(entries: readonly TimelineEntry[]): string[] {
  if (entries.length === 0) return [];
  // Only the lines from before a change of daylight saving time keep their own offset.
  const zone = localTime(entries.at(-1)!.at).split(" ").at(-1);
  const rows = entries.map((entry) => {
    const { at, kind, node, service, seenBy } = entry;
    // Each side of a broken network reports the other side as lost.
    const isOneSided = node === undefined || (service === undefined && !seenBy.includes(node));
    const witnesses = isOneSided ? ` [seen by ${abbreviatedList(seenBy)}]` : "";
    return [localTime(at).replace(` ${zone}`, ""), kind, node ?? "-", service ?? "-", describeEntry(entry) + witnesses];
  });
  const titles = [`TIME (${zone})`, "EVENT", "NODE", "SERVICE", "DETAILS"];
  const [heading = "", ...lines] = table(leftColumns(titles), rows);
  const followsQuiet = (index: number): boolean =>
    index > 0 && entries[index]!.at.getTime() - entries[index - 1]!.at.getTime() > QUIET_MS;
  return [heading, ...lines.flatMap((line, index) => followsQuiet(index) ? ["", line] : line)];
}

/** Asks the cluster. If no agent runs here, reads this node's journal, which may say why. */
async function readTimeline(query: HistoryQuery): Promise<Timeline> {
  try {
    await using agent = await connectToAgent({ timeoutMs: ANSWER_MS_MAX });
    return await askHistory(await agent.members(), query);
  } catch (error) {
    const entries = isAbsent(error) ? new Journal(say).read() : [];
    if (entries.length === 0) throw error;
    reportGaps(["the agent does not run, so these are the entries of this node only"]);
    const node = readNodeFile(nodeFile())?.id ?? nodeIdOfHost();
    const others = new Set(entries.flatMap((entry) => entry.isObserved && entry.node !== node ? entry.node ?? [] : []));
    const unasked = [...others].map((other) => ({ node: other, reason: `the agent of ${node} does not run` }));
    return { entries: selectEntries(mergeHistories([{ node, entries }]), query), unasked };
  }
}
