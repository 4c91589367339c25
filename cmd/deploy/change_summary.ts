/** Says what a deploy changes, before it does. */
import {
  type DeployChange,
  type DeployPreview,
  type ServiceGuards,
  UNKNOWN_VALUE,
} from "../../lib/service/agent_api/mod.ts";
import { CellError } from "../../lib/base/mod.ts";
import { onNode } from "../options/on_node_option.ts";
import { nameList } from "../terminal/name_list.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";

/** The answer of one agent. `node` is set where several are asked. */
export interface NodePreview {
  readonly node?: string;
  /** Undefined if the agent is too old to tell. */
  readonly preview: DeployPreview | undefined;
}

/** A change, and the nodes that it concerns where several are asked. */
type Change = DeployChange & { nodes?: string[] };

/** The key of a changed variable is this prefix and the variable's name. */
export const VARIABLE_PREFIX = "env.";

/**
 * Says the changes of each service on stderr, warns of those that open it or take a variable away, and returns them. Only a dry run
 * lists a first release's settings, and a change of code. Throws FAILED_PRECONDITION for a dry run if an agent is too old to tell.
 */
export function sayChanges(answers: readonly NodePreview[], isDryRun: boolean): Change[] {
  const old = answers.filter(({ preview }) => preview === undefined);
  if (old.length > 0) {
    const nodes = old.flatMap(({ node }) => node ?? []);
    const line = `the agent${
      nodes.length === 0 ? "" : ` on ${nameList(nodes)}`
    } is too old to say what a deploy changes`;
    if (isDryRun) throw new CellError("FAILED_PRECONDITION", `${line}. Upgrade it, or leave out --dry-run`);
    say(line);
  }
  for (const [service, own] of Map.groupBy(answers, ({ preview }) => preview?.service)) {
    if (service !== undefined) sayChangesOf(service, own, answers.length, isDryRun);
  }
  return merged(answers);
}

function sayChangesOf(service: string, answers: readonly NodePreview[], nodeCount: number, isDryRun: boolean): void {
  const shown = merged(answers.filter(({ preview }) => isDryRun || !preview?.isNew));
  const lines = changeLines(shown.filter(({ key }) => isDryRun || key !== "package"), nodeCount);
  if (isDryRun && answers.every(({ preview }) => preview?.isNew)) {
    say(`${service} would be deployed for the first time:`);
  } else if (lines.length > 0) say(`${service} ${isDryRun ? "would change" : "changes"}:`);
  else if (isDryRun) say(`${service} has this code and these settings already`);
  for (const line of lines) say(`  ${line}`);
  const ofAgents = answers.flatMap(({ preview }) => preview?.warnings ?? []);
  // A real deploy says these once the node has taken the release.
  const ofSandboxes = answers.flatMap(({ node, preview }) =>
    preview?.sandboxWarnings?.map((line) => `${service}${onNode(node)}: ${line}`) ?? []
  );
  warn([...warningsOf(service, shown), ...new Set(ofAgents), ...isDryRun ? ofSandboxes : []]);
}

function merged(answers: readonly NodePreview[]): Change[] {
  const all = answers.flatMap(({ node, preview }) => preview?.changes.map((change) => ({ change, node })) ?? []);
  return [...Map.groupBy(all, ({ change }) => JSON.stringify(change)).values()].map((same) => {
    const nodes = same.flatMap(({ node }) => node ?? []);
    return { ...same[0]!.change, ...nodes.length > 0 && { nodes } };
  });
}

function changeLines(changes: readonly Change[], nodeCount: number): string[] {
  const variables = (["adds", "changes", "removes"] as const).flatMap((verb) => {
    const names = variableNames(changes, verb);
    return names.length === 0 ? [] : [`${verb} ${names.join(", ")}`];
  });
  const settings = changes.filter(({ key }) => !key.startsWith(VARIABLE_PREFIX)).map(
    ({ key, before, after, nodes }) => {
      const what = key === "package"
        ? "code"
        : `${key}: ${before === null ? "" : `${before} -> `}${after ?? "not set"}`;
      return nodes === undefined || nodes.length === nodeCount ? what : `${what} (on ${nameList(nodes)})`;
    },
  );
  return variables.length === 0 ? settings : [...settings, `variables: ${variables.join("; ")}`];
}

function variableNames(changes: readonly Change[], verb: "adds" | "changes" | "removes"): string[] {
  const verbOf = ({ before, after }: Change) => before === null ? "adds" : after === null ? "removes" : "changes";
  return changes.filter((change) => change.key.startsWith(VARIABLE_PREFIX) && verbOf(change) === verb)
    .map(({ key }) => key.slice(VARIABLE_PREFIX.length))
    .map((name) => name === "*" ? "those that this node cannot read" : name);
}

function warningsOf(service: string, changes: readonly Change[]): string[] {
  const removed = variableNames(changes, "removes").join(", ");
  const why = "--env, --env-file and [cell.env] together replace all that it had";
  const isUnknown = changes.some(({ before }) => before === UNKNOWN_VALUE);
  return [
    ...isUnknown ? [unknownGuardsWarning(service)] : [],
    ...openingWarnings(service, {
      access: !isUnknown && changes.some(({ key, after }) => key === "access.allow" && after === null),
      sandbox: changes.some(({ key, before }) => key === "sandbox" && before === "own files"),
    }),
    ...removed === "" ? [] : [`${service} loses variables: ${removed}. ${why}`],
  ];
}

/** The warnings for a release that lifts guards of the release before; none if either side is unknown. */
export function guardWarnings(service: string, before?: ServiceGuards | null, after?: ServiceGuards | null): string[] {
  if (!before || !after) return [];
  const isConfined = ({ capsid }: ServiceGuards): boolean => capsid !== undefined && capsid.sandbox !== "off";
  const access = before.allow !== undefined && after.allow === undefined;
  return openingWarnings(service, { access, sandbox: isConfined(before) && !isConfined(after) });
}

function openingWarnings(service: string, lifted: { access: boolean; sandbox: boolean }): string[] {
  return [
    lifted.access && `${service} opens to every caller: the release before has [cell.access], and this one has not`,
    lifted.sandbox &&
    `${service} gets to see the whole machine, and the release before saw only its own files. See [cell.capsid]`,
  ].filter((line) => line !== false);
}

/** The warning for a deploy over a release whose guards are not known. */
export function unknownGuardsWarning(service: string): string {
  return `${service} may lose [cell.access] and [cell.capsid]: the package of the release before cannot be read`;
}
