import type { Context, DeployEvent } from "../../lib/deploy/model/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { remoteSession } from "../remote/current_session.ts";
import { stderrStyle, stdoutStyle } from "../terminal/color.ts";
import { ProgressLine } from "../terminal/progress_line.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { downtimeNote } from "./downtime_note.ts";
import { eventLines } from "./event_lines.ts";
import { besideLines, upInClusterLines, upOnNodeLine } from "./release_lines.ts";
import { outcomeLines } from "./spread_table.ts";

/** The options of a command that decide how it prints events. */
export interface PrintOptions {
  readonly json?: true | undefined;
  readonly on?: string | undefined;
}

const progressLines = new WeakMap<object, ProgressLine>();

/** Returns a context for lib/deploy that prints its events. */
export function printingContext(agent: AgentClient, options: PrintOptions = {}): Context {
  return { agent, remote: remoteSession(), emit: (event) => printEvent(agent, event, options) };
}

/** Prints the outcome of a release on stdout, and all other events on stderr. */
async function printEvent(agent: AgentClient, event: DeployEvent, { json, on }: PrintOptions): Promise<void> {
  switch (event.kind) {
    case "release-outcome":
      return json && await printJson(event.outcome);
    case "spread-outcome":
      return await (json ? printJson(event.outcome) : printLines(outcomeLines(event.outcome.nodes, stdoutStyle())));
    case "node-outcome":
      return json ? await printJson(event.outcome) : besideLines(event, on).forEach(say);
    case "up-on-node":
      if (json) return;
      return say(
        upOnNodeLine(event, on, stderrStyle()) + await downtimeNote(agent, event.answer.service, event.downtimeMs),
      );
    case "up-in-cluster": {
      if (json) return;
      const { service, action } = event.answer;
      const [line, ...beside] = upInClusterLines(event, on, stderrStyle());
      const gapMs = action === "swapping" ? event.kept.gapMs ?? null : null;
      return [line + await downtimeNote(agent, service, gapMs), ...beside].forEach(say);
    }
    default:
      return sayEvent(event);
  }
}

/** Prints an event's words or progress on stderr. */
export function sayEvent(event: DeployEvent): void {
  if (event.kind === "progress-ended") return progressLines.get(event.task)?.clear();
  if (event.kind !== "progress") return eventLines(event, stderrStyle()).forEach(say);
  const line = progressLines.get(event.task) ?? new ProgressLine();
  progressLines.set(event.task, line);
  line.update(event.text, event.key);
}
