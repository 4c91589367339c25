/** The settings that a deploy or a rollback changes, and the protections and variables that the service loses. */
import { onNode } from "../../base/mod.ts";
import { type BuiltPackage, settingTexts } from "../../package/mod.ts";
import type { DeployPreview, ServiceGuards } from "../../service/agent_api/mod.ts";
import { negatedFlag, type RoleEntry } from "../../service/role/mod.ts";
import {
  type Context,
  type NamedChange,
  type NodePreview,
  report,
  type Reporter,
  type SettingChange,
} from "../model/mod.ts";
import { droppedVolumeWarnings } from "./dropped_volumes.ts";
import { validationChanges } from "./input_validation_changes.ts";
import { hasUnknown, lostProtections } from "./lost_protections.ts";

/** The key of a changed variable is this prefix and the variable's name. */
export const VARIABLE_PREFIX = "env.";

/** The key prefixes of the changes that are listed without their values. An option's key is its flag. */
export const NAMED_PREFIXES = { options: "--", variables: VARIABLE_PREFIX } as const;

/**
 * Emits what the `packages` of a deploy change, and warns of changes that remove a protection or a variable. Only a dry
 * run lists a first release's settings and a change of code.
 */
export async function reportChanges(
  context: Context,
  answers: readonly NodePreview[],
  packages: readonly Pick<BuiltPackage, "service" | "schema">[],
  isDryRun: boolean,
  role?: RoleEntry,
): Promise<void> {
  for (const [service, own] of Map.groupBy(answers, ({ preview }) => preview.service)) {
    reportChangesOf(context, service, own, answers.length, isDryRun, role);
  }
  for (const one of packages) {
    const changes = await validationChanges(context.agent, one);
    if (changes.length > 0) context.emit({ kind: "validation-changes", changes });
  }
}

function reportChangesOf(
  context: Reporter,
  service: string,
  answers: readonly NodePreview[],
  nodeCount: number,
  isDryRun: boolean,
  role: RoleEntry | undefined,
): void {
  const shown = mergedChanges(answers.filter(({ preview }) => isDryRun || !preview.isNew));
  const turnsOff = answers.flatMap(({ preview }) => preview.turnsOff ?? []);
  const named = withOptionNames(shown, role, turnsOff);
  const changes = named.filter(({ key }) => isDryRun || key !== "package");
  const isNew = answers.every(({ preview }) => preview.isNew);
  context.emit({ kind: "setting-changes", service, changes, nodeCount, isNew, isDryRun });
  const ofAgents = answers.flatMap(({ preview }) => preview.warnings ?? []);
  // Only a dry run reports the sandbox warnings here. A real deploy reports them after the node has accepted the release.
  const ofSandboxes = answers.flatMap(({ node, preview }) =>
    preview.sandboxWarnings?.map((line) => `${service}${onNode(node)}: ${line}`) ?? []
  );
  const why = role === undefined
    ? "A deploy removes the deleted lines of [cell.env], and those that --unset-env names"
    : "The options and variables of a deploy replace all earlier ones";
  const ofRunning = answers.flatMap(({ preview }) =>
    !preview.isNew ? lostProtections(service, questionedChanges(preview)) : []
  );
  report(context, "protection-lost", service, new Set(ofRunning));
  if (!hasUnknown(named)) report(context, "volume-dropped", service, droppedVolumeWarnings(service, named));
  // Deploying the same package again only repairs it.
  else if (named.some(({ key }) => key === "package")) {
    report(context, "protection-lost", service, unknownGuardsWarning(service));
  }
  report(context, "settings-lost", service, warningsOf(service, named, why));
  if (changes.some(({ key }) => key === `${VARIABLE_PREFIX}*`)) {
    const text = `to keep the other variables of ${service}, deploy it from a node that runs it`;
    report(context, "variables-unreadable", service, text);
  }
  report(context, "preview-warning", service, new Set(ofAgents));
  if (isDryRun) report(context, "sandbox-weak", service, ofSandboxes);
}

/**
 * Returns the changes that may need the user's consent. A service that is down may get further paths without it, as at
 * its first deploy: the error of a service that crashes on a hidden path advises that very line.
 */
function questionedChanges({ changes, isDown }: DeployPreview): SettingChange[] {
  return isDown ? changes.filter(({ key }) => key !== "capsid.read" && key !== "capsid.write") : changes;
}

/** Returns the changes that the agents have previewed, each one once. */
export function mergedChanges(answers: readonly NodePreview[]): SettingChange[] {
  const all = answers.flatMap(({ node, preview }) => preview.changes.map((change) => ({ change, node })));
  return [...Map.groupBy(all, ({ change }) => JSON.stringify(change)).values()].map((same) => {
    const nodes = same.flatMap(({ node }) => node ?? []);
    return { ...same[0]!.change, ...nodes.length > 0 && { nodes } };
  });
}

/** Renames the changes of variables that a role's option sets, so that they show the option's flag. */
function withOptionNames(
  changes: readonly SettingChange[],
  role: RoleEntry | undefined,
  turnsOff: readonly string[],
): NamedChange[] {
  return changes.map((change) => {
    const option = role?.options?.find(({ variable }) => change.key === VARIABLE_PREFIX + variable);
    if (option === undefined) return change;
    const { flags, variable, guard } = option;
    if (guard !== undefined && turnsOff.includes(variable)) {
      return { ...change, key: flags, before: change.before ?? change.after, after: null, opens: guard };
    }
    const wasOff = guard !== undefined && change.after === null;
    return { ...change, key: wasOff ? negatedFlag(option) : flags.split(" ")[0]! };
  });
}

/** Returns the names of the options or variables, by their key's `prefix`, that are added, changed or removed. */
export function changedNames(
  changes: readonly SettingChange[],
  prefix: string,
  verb: "adds" | "changes" | "removes",
): string[] {
  const verbOf = ({ before, after }: SettingChange) =>
    before === null ? "adds" : after === null ? "removes" : "changes";
  return changes.filter((change) => change.key.startsWith(prefix) && verbOf(change) === verb)
    .map(({ key }) => key.replace(VARIABLE_PREFIX, ""))
    .map((name) => name === "*" ? "those that this node cannot read" : name);
}

/** Returns the warnings for a rollback: those of a deploy with these changes, and those about its ports. */
export function lossWarnings(
  { service, changes, turnsOff = [] }: DeployPreview,
  role: RoleEntry | undefined,
): string[] {
  const why = "A rollback brings back those of the earlier release";
  const { closed } = changedPorts(changes);
  const lost = role?.options?.filter(({ variable, loss }) => loss && turnsOff.includes(variable)) ?? [];
  return [
    ...warningsOf(service, withOptionNames(changes, role, turnsOff), why),
    ...hasUnknown(changes) ? [] : droppedVolumeWarnings(service, changes),
    ...closed.length === 0 || hasUnknown(changes)
      ? []
      : [`${service} loses these public TCP ports, because the earlier release lacks them: ${closed.join(", ")}`],
    ...lost.map(({ flags, loss }) => `the earlier release has no ${flags}, so this rollback may ${loss}`),
  ];
}

/**
 * Returns a line for each thing that a rollback would open. The agent keeps the protections, except those of a package that
 * it cannot read or that has an author's signature.
 */
export function rollbackOpenings({ service, changes }: DeployPreview): string[] {
  const { opened } = changedPorts(changes);
  return [
    ...hasUnknown(changes) ? [`${service} may lose its protections: the package of a release cannot be read`] : [],
    ...lostProtections(service, changes),
    ...opened.length > 0 ? [`${service} opens these TCP ports to the internet again: ${opened.join(", ")}`] : [],
  ];
}

/** Returns the lines of `[cell.ports]` that the changes add and remove. */
function changedPorts(changes: readonly SettingChange[]): { opened: string[]; closed: string[] } {
  const change = changes.find(({ key }) => key === "ports");
  const before = new Set(change?.before?.split(", "));
  const after = new Set(change?.after?.split(", "));
  return { opened: [...after.difference(before)], closed: [...before.difference(after)] };
}

/** Returns the warnings for a service's changes. `why` explains the loss of options and variables. */
function warningsOf(service: string, changes: readonly NamedChange[], why: string): string[] {
  const losses = Object.entries(NAMED_PREFIXES).flatMap(([kind, prefix]) => {
    const removed = changedNames(changes.filter(({ opens }) => opens === undefined), prefix, "removes");
    return removed.length === 0 ? [] : [`${service} loses ${kind}: ${removed.join(", ")}. ${why}`];
  });
  return [
    ...new Set(changes.flatMap(({ key, opens }) => opens ? [`${service} loses ${key}, and may then ${opens}`] : [])),
    ...losses,
  ];
}

/**
 * Returns warnings if a release loosens the previous release's access list or sandbox. Returns none if either side is
 * unknown.
 */
export function guardWarnings(service: string, before?: ServiceGuards | null, after?: ServiceGuards | null): string[] {
  if (!before || !after) return [];
  const textsOf = ({ allow, capsid }: ServiceGuards): Map<string, string> =>
    settingTexts({ access: { allow }, capsid })
      .set("sandbox", capsid !== undefined && capsid.sandbox !== "off" ? "own files" : "whole machine");
  const old = textsOf(before);
  const next = textsOf(after);
  const changes = [...new Set([...old.keys(), ...next.keys()])].filter((key) => old.get(key) !== next.get(key))
    .map((key) => ({ key, before: old.get(key) ?? null, after: next.get(key) ?? null }));
  return lostProtections(service, changes);
}

/** Returns the warning for replacing a release whose access list and sandbox are unknown. */
export function unknownGuardsWarning(service: string): string {
  return `${service} may lose its protections: the package of the release before cannot be read`;
}
