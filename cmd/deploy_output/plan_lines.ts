import { counted } from "../../lib/base/mod.ts";
import { changedNames, NAMED_PREFIXES } from "../../lib/deploy/consequences/mod.ts";
import type { DeployEvent, NamedChange } from "../../lib/deploy/model/mod.ts";

/** Formats the waves of an application's deploy, and the services that it skips, adopts or leaves behind. */
export function orderLines({ app, order, created, joining, prunes }: DeployEvent<"app-ordered">): string[] {
  const { steps, unchanged, left } = order;
  const count = steps.flat().length;
  const label = (name: string): string => created.includes(name) ? `${name} (new)` : name;
  const listed = (title: string, names: readonly string[], end = ""): string[] =>
    names.length === 0 ? [] : [`  ${title}: ${names.join(", ")}${end}`];
  return [
    `${app}: ${count} of ${counted(count + unchanged.length, "service")} to deploy`,
    ...steps.map((step, index) => `  ${index + 1}. ${step.map(label).join(", ")}`),
    ...listed("unchanged", unchanged),
    ...listed("already deployed, and now joining the application", joining),
    ...prunes
      ? listed("to remove", left)
      : listed("no longer in the folder", left, ` (--prune removes ${left.length === 1 ? "it" : "them"})`),
  ];
}

/** Formats the changes of a service's settings. */
export function settingLines(
  { service, changes, isNew, isDryRun }: DeployEvent<"setting-changes">,
): string[] {
  const lines = changeLines(changes).map((line) => `  ${line}`);
  if (isDryRun && isNew) return [`${service} would be deployed for the first time:`, ...lines];
  if (lines.length > 0) return [`${service} ${isDryRun ? "would change" : "changes"}:`, ...lines];
  return isDryRun ? [`${service} has this code and these settings already`] : [];
}

function changeLines(changes: readonly NamedChange[]): string[] {
  const named = Object.entries(NAMED_PREFIXES).flatMap(([kind, prefix]) => {
    const parts = (["adds", "changes", "removes"] as const).flatMap((verb) => {
      const names = changedNames(changes, prefix, verb);
      return names.length === 0 ? [] : [`${verb} ${names.join(", ")}`];
    });
    return parts.length === 0 ? [] : [`${kind}: ${parts.join("; ")}`];
  });
  const settings = changes.filter(({ key }) => !Object.values(NAMED_PREFIXES).some((prefix) => key.startsWith(prefix)))
    .map(({ key, before, after }) =>
      key === "package" ? "code" : `${key}: ${before === null ? "" : `${before} -> `}${after ?? "not set"}`
    );
  return [...settings, ...named];
}
