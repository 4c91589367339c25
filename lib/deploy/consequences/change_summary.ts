/** The settings that a deploy or a rollback changes, and the protections and variables that the service loses. */
import type { DeployChange, DeployPreview } from "../../service/agent_api/mod.ts";
import { negatedFlag, type RoleEntry } from "../../service/role/mod.ts";
import { type Context, type NamedChange, report } from "../model/mod.ts";
import { droppedVolumeWarnings } from "./dropped_volumes.ts";
import { validationChanges } from "./input_validation_changes.ts";
import { hasUnknown, lostProtections } from "./lost_protections.ts";
import type { Schema } from "../../schema/mod.ts";

/** The key of a changed variable is this prefix and the variable's name. */
export const VARIABLE_PREFIX = "env.";

/** The key prefixes of the changes that are listed without their values. An option's key is its flag. */
export const NAMED_PREFIXES = { options: "--", variables: VARIABLE_PREFIX } as const;

/** A package that is about to be deployed. */
interface PreviewedPackage {
  readonly preview: DeployPreview;
  readonly schema: Schema;
  readonly role?: RoleEntry | undefined;
}

/**
 * Emits what the deploy of each package changes, and warns of changes that remove a protection or a variable. Only a dry
 * run lists a first release's settings and a change of code.
 */
export async function reportChanges(
  context: Context,
  packages: readonly PreviewedPackage[],
  isDryRun: boolean,
): Promise<void> {
  const schemas = packages.map(({ preview: { service }, schema }) => ({ service, schema }));
  for (const [index, changes] of (await validationChanges(context.agent, schemas)).entries()) {
    reportSettings(context, packages[index]!, isDryRun);
    if (changes.length > 0) context.emit({ kind: "validation-changes", changes });
  }
}

function reportSettings(context: Context, { preview, role }: PreviewedPackage, isDryRun: boolean): void {
  const { service, isNew, turnsOff = [], warnings = [], sandboxWarnings = [] } = preview;
  const named = withOptionNames(isDryRun || !isNew ? preview.changes : [], role, turnsOff);
  const changes = named.filter(({ key }) => isDryRun || key !== "package");
  context.emit({ kind: "setting-changes", service, changes, isNew, isDryRun });
  const why = role === undefined
    ? "A deploy removes the deleted lines of [cell.env], and those that --unset-env names"
    : "The options and variables of a deploy replace all earlier ones";
  if (!isNew) report(context, "protection-lost", service, lostProtections(service, questionedChanges(preview)));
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
  report(context, "preview-warning", service, new Set(warnings));
  // Only a dry run reports the sandbox warnings here. A real deploy reports them after the node has accepted the release.
  if (isDryRun) report(context, "sandbox-weak", service, sandboxWarnings.map((line) => `${service}: ${line}`));
}

/**
 * Returns the changes that may need the user's consent. A service that is down may get further paths without it, as at
 * its first deploy: the error of a service that crashes on a hidden path advises that very line.
 */
function questionedChanges({ changes, isDown }: DeployPreview): DeployChange[] {
  return isDown ? changes.filter(({ key }) => key !== "capsid.read" && key !== "capsid.write") : changes;
}

/** Renames the changes of variables that a role's option sets, so that they show the option's flag. */
function withOptionNames(
  changes: readonly DeployChange[],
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
  changes: readonly DeployChange[],
  prefix: string,
  verb: "adds" | "changes" | "removes",
): string[] {
  const verbOf = ({ before, after }: DeployChange) => before === null ? "adds" : after === null ? "removes" : "changes";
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
function changedPorts(changes: readonly DeployChange[]): { opened: string[]; closed: string[] } {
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

/** Returns the warning for replacing a release whose access list and sandbox are unknown. */
export function unknownGuardsWarning(service: string): string {
  return `${service} may lose its protections: the package of the release before cannot be read`;
}
