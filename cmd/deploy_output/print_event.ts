import { nameList, onNode } from "../../lib/base/mod.ts";
import { warnOfPorts } from "../../lib/deploy/consequences/mod.ts";
import { type Context, type DeployEvent, report, type SettleOptions } from "../../lib/deploy/model/mod.ts";
import { isOwn, settleRelease, upText } from "../../lib/deploy/rollout/mod.ts";
import type { KeepAnswer } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { remoteSession } from "../remote/current_session.ts";
import { stderrStyle } from "../terminal/color.ts";
import { ProgressLine } from "../terminal/progress_line.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { downtimeNote } from "./downtime_note.ts";
import { eventLines } from "./event_lines.ts";
import { upLines } from "./release_lines.ts";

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
  if (event.kind === "outcome") return json && await printJson(event.outcome);
  if (event.kind !== "up") return sayEvent(event);
  if (json) return;
  const { service, action } = event.answer;
  const [line, ...beside] = upLines(event, event.on ?? on, stderrStyle());
  const gapMs = action === "swapping" ? event.kept.gapMs ?? null : null;
  [line + await downtimeNote(agent, service, gapMs), ...beside].forEach(say);
}

/**
 * Shows the roll-out of a release that reuses earlier code. Returns a description of the instances, or undefined if the
 * caller has nothing left to print. Throws if the release fails.
 */
export async function showRelease(
  agent: AgentClient,
  answer: KeepAnswer,
  options: SettleOptions & PrintOptions,
): Promise<string | undefined> {
  const context = printingContext(agent, options);
  const kept = await settleRelease(context, answer, options);
  if (kept === undefined) return undefined;
  const { node } = await agent.status();
  if (kept.isPinned && kept.holders.some((holder) => holder.node === node)) await warnOfPorts(context, kept.name);
  const others = isOwn(kept) && options.on === undefined ? (await agent.whereabouts(kept.name)).deployedOn : [];
  if (others.length > 0) {
    const text = `${kept.name} is also deployed on ${nameList(others)}, where nothing changes`;
    report(context, "also-deployed-elsewhere", kept.name, `${text}. To change it there, add --on ${others[0]}`);
  }
  const where = isOwn(kept) ? onNode(options.on) : "";
  return options.json ? undefined : `${kept.isStopped ? "stopped" : upText(kept)}${where}`;
}

/** Prints an event's words or progress on stderr. */
export function sayEvent(event: DeployEvent): void {
  if (event.kind === "progress-ended") return progressLines.get(event.task)?.clear();
  if (event.kind !== "progress") return eventLines(event, stderrStyle()).forEach(say);
  progressLines.getOrInsertComputed(event.task, () => new ProgressLine()).update(event.text, event.key);
}
