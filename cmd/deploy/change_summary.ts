/** Prints what a deploy will change, before it is applied. */
import {
  type DeployChange,
  type DeployPreview,
  type ServiceGuards,
  UNKNOWN_VALUE,
} from "../../lib/service/agent_api/mod.ts";
import { CellError, nameList } from "../../lib/base/mod.ts";
import type { RoleEntry } from "../../lib/service/role/mod.ts";
import { negatedFlag } from "../options/role_options.ts";
import { onNode } from "../options/on_node_option.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";

/** One agent's preview of a deploy. `node` is set if several nodes are asked. */
export interface NodePreview {
  readonly node?: string;
  /** The preview, or undefined if the agent is too old to make one. */
  readonly preview: DeployPreview | undefined;
}

/** A change, with the nodes that it affects if several nodes were asked. */
type Change = DeployChange & { nodes?: string[] };

/**
 * A change of a setting as the user sees it. If it turns off an option that restricts a built-in role, such as
 * `--tokens`, `opens` describes what the role may do afterwards.
 */
type NamedChange = Change & { opens?: string };

/** The key of a changed variable is this prefix and the variable's name. */
export const VARIABLE_PREFIX = "env.";
/** The key prefixes of the changes that are listed without their values. An option's key is its flag. */
const NAMED = { options: "--", variables: VARIABLE_PREFIX } as const;

/**
 * Prints the changes of each service on stderr and returns them. Warns of changes that remove a protection or a
 * variable. Only a dry run lists a first release's settings and a change of code. Throws FAILED_PRECONDITION for a dry
 * run if an agent is too old to preview.
 */
export function sayChanges(answers: readonly NodePreview[], isDryRun: boolean, role?: RoleEntry): Change[] {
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
    if (service !== undefined) sayChangesOf(service, own, answers.length, isDryRun, role);
  }
  return merged(answers);
}

function sayChangesOf(
  service: string,
  answers: readonly NodePreview[],
  nodeCount: number,
  isDryRun: boolean,
  role: RoleEntry | undefined,
): void {
  const shown = merged(answers.filter(({ preview }) => isDryRun || !preview?.isNew));
  const turnsOff = answers.flatMap(({ preview }) => preview?.turnsOff ?? []);
  const named = withOptionNames(shown, role, turnsOff);
  const lines = changeLines(named.filter(({ key }) => isDryRun || key !== "package"), nodeCount);
  if (isDryRun && answers.every(({ preview }) => preview?.isNew)) {
    say(`${service} would be deployed for the first time:`);
  } else if (lines.length > 0) say(`${service} ${isDryRun ? "would change" : "changes"}:`);
  else if (isDryRun) say(`${service} has this code and these settings already`);
  for (const line of lines) say(`  ${line}`);
  const ofAgents = answers.flatMap(({ preview }) => preview?.warnings ?? []);
  // Only a dry run prints the sandbox warnings here. A real deploy prints them after the node has accepted the release.
  const ofSandboxes = answers.flatMap(({ node, preview }) =>
    preview?.sandboxWarnings?.map((line) => `${service}${onNode(node)}: ${line}`) ?? []
  );
  const why = role === undefined
    ? "--env, --env-file and [cell.env] together replace all earlier variables"
    : "The options and variables of a deploy replace all earlier ones";
  warn([...warningsOf(service, named, why), ...new Set(ofAgents), ...isDryRun ? ofSandboxes : []]);
}

function merged(answers: readonly NodePreview[]): Change[] {
  const all = answers.flatMap(({ node, preview }) => preview?.changes.map((change) => ({ change, node })) ?? []);
  return [...Map.groupBy(all, ({ change }) => JSON.stringify(change)).values()].map((same) => {
    const nodes = same.flatMap(({ node }) => node ?? []);
    return { ...same[0]!.change, ...nodes.length > 0 && { nodes } };
  });
}

function changeLines(changes: readonly Change[], nodeCount: number): string[] {
  const named = Object.entries(NAMED).flatMap(([kind, prefix]) => {
    const parts = (["adds", "changes", "removes"] as const).flatMap((verb) => {
      const names = namesOf(changes, prefix, verb);
      return names.length === 0 ? [] : [`${verb} ${names.join(", ")}`];
    });
    return parts.length === 0 ? [] : [`${kind}: ${parts.join("; ")}`];
  });
  const settings = changes.filter(({ key }) => !Object.values(NAMED).some((prefix) => key.startsWith(prefix))).map(
    ({ key, before, after, nodes }) => {
      const what = key === "package"
        ? "code"
        : `${key}: ${before === null ? "" : `${before} -> `}${after ?? "not set"}`;
      return nodes === undefined || nodes.length === nodeCount ? what : `${what} (on ${nameList(nodes)})`;
    },
  );
  return [...settings, ...named];
}

/** Renames the changes of variables that a role's option sets, so that they show the option's flag. */
function withOptionNames(
  changes: readonly Change[],
  role: RoleEntry | undefined,
  turnsOff: readonly string[],
): NamedChange[] {
  return changes.map((change) => {
    const option = role?.options?.find(({ variable }) => change.key === VARIABLE_PREFIX + variable);
    if (option === undefined) return change;
    const { flags, variable, guard } = option;
    if (guard !== undefined && turnsOff.includes(variable)) return { ...change, key: flags, after: null, opens: guard };
    const wasOff = guard !== undefined && change.after === null;
    return { ...change, key: wasOff ? negatedFlag(option) : flags.split(" ")[0]! };
  });
}

function namesOf(changes: readonly Change[], prefix: string, verb: "adds" | "changes" | "removes"): string[] {
  const verbOf = ({ before, after }: Change) => before === null ? "adds" : after === null ? "removes" : "changes";
  return changes.filter((change) => change.key.startsWith(prefix) && verbOf(change) === verb)
    .map(({ key }) => key.replace(VARIABLE_PREFIX, ""))
    .map((name) => name === "*" ? "those that this node cannot read" : name);
}

/** Returns the warnings for a rollback: those of a deploy with these changes, and one for the loss of a backup. */
export function lossWarnings(
  { service, changes, turnsOff = [] }: DeployPreview,
  role: RoleEntry | undefined,
): string[] {
  const why = "A rollback brings back those of the earlier release";
  const lost = role?.options?.filter(({ variable, loss }) => loss && turnsOff.includes(variable)) ?? [];
  return [
    ...warningsOf(service, withOptionNames(changes, role, turnsOff), why),
    ...backupWarnings(service, changes),
    ...lost.map(({ flags, loss }) => `the earlier release has no ${flags}, so this rollback may ${loss}`),
  ];
}

/** Returns a warning if a rollback ends the backup or changes its place. It needs the packages of both releases. */
function backupWarnings(service: string, changes: readonly Change[]): string[] {
  const { before = null, after } = changes.find(({ key }) => key === "data.backup") ?? {};
  if (before === null || hasUnknown(changes)) return [];
  return [
    `${service} will no longer back up to ${before}, because the earlier release names ${after ?? "no backup"}. ` +
    "To continue that backup, deploy the earlier code with the newer [cell.data]",
  ];
}

function hasUnknown(changes: readonly Change[]): boolean {
  return changes.some(({ before, after }) => before === UNKNOWN_VALUE || after === UNKNOWN_VALUE);
}

/** Returns the warnings for a service's changes. `why` explains the loss of options and variables. */
function warningsOf(service: string, changes: readonly NamedChange[], why: string): string[] {
  const losses = Object.entries(NAMED).flatMap(([kind, prefix]) => {
    const removed = namesOf(changes.filter(({ opens }) => opens === undefined), prefix, "removes");
    return removed.length === 0 ? [] : [`${service} loses ${kind}: ${removed.join(", ")}. ${why}`];
  });
  const isUnknown = hasUnknown(changes);
  return [
    ...isUnknown ? [unknownGuardsWarning(service)] : [],
    ...openingWarnings(service, {
      access: !isUnknown && changes.some(({ key, after }) => key === "access.allow" && after === null),
      sandbox: changes.some(({ key, before, after }) =>
        key === "sandbox" && before === "own files" && after !== UNKNOWN_VALUE
      ),
    }),
    ...new Set(changes.flatMap(({ key, opens }) => opens ? [`${service} loses ${key}, and may then ${opens}`] : [])),
    ...losses,
  ];
}

/**
 * Returns warnings if a release drops the previous release's access list or sandbox. Returns none if either side is
 * unknown.
 */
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

/** Returns the warning for replacing a release whose access list and sandbox are unknown. */
export function unknownGuardsWarning(service: string): string {
  return `${service} may lose [cell.access] and [cell.capsid]: the package of the release before cannot be read`;
}
