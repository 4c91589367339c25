import { authorTitle, type InstallOutcome } from "../../lib/registry/mod.ts";
import { onOption } from "../../lib/base/mod.ts";

/**
 * Formats the result of an installation. Requested services and changed dependencies get a line each. Dependencies that
 * were only added are appended to the line of the last requested service.
 */
export function installReport(installed: readonly InstallOutcome[], node: string | undefined): string[] {
  const lines = installed.filter(({ isRoot }) => isRoot).map(lineOf);
  const others = installed.filter(({ isRoot, action }) => !isRoot && action !== "unchanged");
  const along = others.filter(isAdded).map((one) => `${one.service} ${one.release}${aliasOf(one)}`);
  if (along.length > 0) lines.push([...lines.splice(-1), `${along.join(", ")} came along`].join("; "));
  lines.push(...others.filter((one) => !isAdded(one)).map(lineOf));
  for (const { name, retained = [] } of installed) {
    for (const { release, neededBy } of retained) {
      lines.push(`release ${release} of ${name} stays too, because ${neededBy.join(", ")} may need it`);
    }
  }
  for (const { name } of installed.filter(({ action }) => action === "beside")) {
    const end = `cell rm ${name} --species SPECIES${onOption(node)}`;
    lines.push(
      `${name} has several species now, each for its own callers. cell status lists them, and this ends one: ${end}`,
    );
  }
  return lines;
}

function isAdded({ action, replaced }: InstallOutcome): boolean {
  return action !== "superseded" && replaced.length === 0;
}

function lineOf(outcome: InstallOutcome): string {
  const { service, release, authority, action, successor, from, replaced } = outcome;
  const title = `${service} ${release} of ${authorTitle(authority)}${aliasOf(outcome)}`;
  if (action === "unchanged") return `${title} is installed already`;
  if (action === "superseded") return `${title} is not installed: release ${successor} is, and answers its callers`;
  const instead = replaced.length === 0 ? "" : `, instead of release ${replaced.join(" and ")}`;
  return `${title}, from ${from ?? "this node's copy"}${instead}`;
}

function aliasOf({ name, service }: InstallOutcome): string {
  return name === service ? "" : ` as ${name}`;
}
