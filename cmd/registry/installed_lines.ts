import { authorTitle, type InstalledService } from "../../lib/registry/mod.ts";
import { onOption } from "../on_node.ts";
import { say } from "../stderr.ts";

/** Says what an installation has done: a line for each service that was asked for, and the others behind the last. */
export function tellInstalled(installed: readonly InstalledService[], node: string | undefined): void {
  const roots = installed.filter(({ isRoot }) => isRoot);
  const along = installed.filter((one) => !one.isRoot && isNew(one)).map(titleOf);
  const lines = roots.map(rootLine);
  if (along.length > 0) lines.push([...lines.splice(-1), `${along.join(", ")} came along`].join("; "));
  lines.forEach((line) => say(line));
  for (const { name } of installed.filter(({ action }) => action === "beside")) {
    const end = `cell rm ${name} --species SPECIES${onOption(node)}`;
    say(`${name} has several species now, each for its own callers. cell status lists them, and this ends one: ${end}`);
  }
}

/** Whether a release was not on the node before. */
function isNew({ action }: InstalledService): boolean {
  return action === "installed" || action === "beside";
}

function rootLine({ name, service, release, authority, action, successor, from }: InstalledService): string {
  const title = `${service} ${release} of ${authorTitle(authority)}${name === service ? "" : ` as ${name}`}`;
  if (action === "unchanged") return `${title} is installed already`;
  if (action === "superseded") return `${title} is not installed: release ${successor} is, and answers its callers`;
  return `${title}, from ${from ?? "this node's copy"}`;
}

function titleOf({ name, service, release }: InstalledService): string {
  return `${service} ${release}${name === service ? "" : ` as ${name}`}`;
}
