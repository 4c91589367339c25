import { DOCKERFILE } from "./compose/mod.ts";
import { migrationInImage } from "./migrations/mod.ts";
import { type ProjectFolder, type Proposal, setting } from "./proposal/mod.ts";

/** Adds the project's migration to the first service of a Dockerfile or a Procfile that runs the project's image. */
export function withImageMigration(project: ProjectFolder, proposal: Proposal, from: string): Proposal {
  const has = (key: string) => ({ settings }: Proposal["files"][number]): boolean =>
    settings.some((one) => one.key === key);
  const images = proposal.files.filter(has("image"));
  const host = images.find(({ settings }) => settings.some(({ table }) => table === "cell.http")) ?? images[0];
  if (host === undefined || proposal.files.some(has("before_release"))) return proposal;
  const file = /(?:docker|container)file/i.test(from)
    ? from
    : DOCKERFILE.markers.find((name) => project.hasFile(name))!;
  const command = migrationInImage(project, ".", file);
  if (command === undefined) return proposal;
  const added = setting("cell", "before_release", command, "Runs on a node before each release starts.");
  return {
    ...proposal,
    files: proposal.files.map((one) => one === host ? { ...one, settings: [...one.settings, ...added] } : one),
    choices: [...proposal.choices, `${command.join(" ")} runs before each release`],
  };
}
