import { nameList, onNode } from "../../lib/base/mod.ts";
import type { DeployEvent } from "../../lib/deploy/model/mod.ts";
import { upText } from "../../lib/deploy/rollout/mod.ts";
import { type KnownFinding, ruleOf } from "../../lib/service/findings/mod.ts";
import type { Style } from "../terminal/color.ts";
import { problemLines } from "../terminal/problem_lines.ts";
import { schemaChangeLine } from "../terminal/schema_change_line.ts";
import { orderLines, settingLines } from "./plan_lines.ts";
import { acceptedLines } from "./release_lines.ts";

/** Returns an event's lines for stderr. */
export function eventLines(event: DeployEvent, style: Style): string[] {
  switch (event.kind) {
    case "finding":
      return [findingLine(event, style)];
    case "type-problems":
      return event.problems.flatMap((problem) => problemLines(problem, style));
    case "breaking-changes":
      return event.changes.map((change) => schemaChangeLine(change, style));
    case "validation-changes":
      return event.changes.map((change) => `  ${schemaChangeLine(change, style)}`);
    case "setting-changes":
      return settingLines(event);
    case "app-ordered":
      return orderLines(event);
    case "backup-key":
      return keyLines(event);
    case "accepted":
      return acceptedLines(event);
    case "failed":
      return [event.message];
    case "undoing":
      return [`${event.app}: rolling the deploy back`];
    case "restored":
      return [restoredLine(event)];
    case "new-service-stopped":
      return [`${event.service} was new, and is stopped`];
    case "new-service-removed": {
      const files = event.hasFiles ? `. Its files stay in data/${event.service}` : "";
      const secrets = event.hasSecrets ? ". Its secrets wait a week for a deploy through this node" : "";
      return [`${event.service} was new, and is removed${files}${secrets}`];
    }
    case "removed":
      return removedLines(event);
    // Steps have no words of their own, and `print_event.ts` prints the others.
    case "step-began":
    case "step-ended":
    case "progress":
    case "progress-ended":
    case "up":
    case "outcome":
      return [];
  }
}

function findingLine(finding: KnownFinding, style: Style): string {
  const { severity, isQuiet } = ruleOf(finding);
  if (severity !== "note") return `${style.yellow("warning:")} ${finding.text}`;
  return isQuiet ? style.dim(finding.text) : finding.text;
}

function keyLines({ service, secret, value }: DeployEvent<"backup-key">): string[] {
  return [
    `${service}: its backup is encrypted with this new key, which is shown only now:\n\n    ${secret}=${value}\n`,
    "Keep it outside of this cluster, such as in a password manager. Without it, nobody can restore the backup.",
    `If the backup exists already, set its key instead: cell secret set ${service} ${secret}`,
  ];
}

function restoredLine({ service, release, kept }: DeployEvent<"restored">): string {
  if (kept === undefined) return `${service} has the code and the settings of release ${release}`;
  const data = kept.holders.some(({ hasData }) => hasData) ? ". Its data is not rewound" : "";
  return `${service} is back at release ${release}, ${kept.isStopped ? "stopped" : upText(kept)}${data}`;
}

function removedLines({ service, species, node, late, filesOn }: DeployEvent<"removed">): string[] {
  return [
    `${service}: ${species === undefined ? "" : `species ${species} `}removed${onNode(node)}${lateNote(late)}`,
    ...filesOn.length > 0 ? [`its files stay on ${nameList(filesOn)}, in data/${service}`] : [],
  ];
}

/** Returns a note that lists the nodes that will apply a change when they return. */
export function lateNote(late: readonly string[]): string {
  if (late.length === 0) return "";
  const [are, follow] = late.length === 1 ? ["is", "follows"] : ["are", "follow"];
  return `; ${nameList(late)} ${are} not reachable from here, and ${follow} when back`;
}
