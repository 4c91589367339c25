import { CellError } from "../base/mod.ts";
import { COMPOSE, DOCKERFILE } from "./compose/mod.ts";
import { LANGUAGE_KINDS, PROCFILE } from "./languages/mod.ts";
import { otherPlatformTodos } from "./other_platforms.ts";
import type { ProjectFolder, ProjectKind, Proposal } from "./proposal/mod.ts";

/** The kinds whose file lists several processes. A deploy without settings would run only one of them. */
const APPLICATION_KINDS: readonly ProjectKind[] = [COMPOSE, PROCFILE];

/** The table of kinds. The first row that proposes something wins. */
const KINDS: readonly ProjectKind[] = [...APPLICATION_KINDS, ...LANGUAGE_KINDS, DOCKERFILE];

/** A proposal, with the name of its kind and the file that indicated it. */
export interface Import extends Proposal {
  readonly kind: string;
  readonly from: string;
}

/** Proposes the settings of a project. Throws INVALID_ARGUMENT if it is of no known kind, or has a malformed file. */
export function proposeImport(project: ProjectFolder): Import {
  let fallback: Import | undefined;
  for (const kind of KINDS) {
    const [from] = markersIn(project, [kind]);
    const proposal = from && kind.propose(project, from);
    if (!proposal) continue;
    const unused = processListsIn(project).filter((file) => file !== from)
      .map((at) => ({ at, text: `Cell imported ${from}, and runs nothing of this file.`, isEssential: false }));
    const todos = [
      ...proposal.todos,
      ...unused,
      ...kind === COMPOSE ? leftOutProgram(project, proposal) : [],
      ...otherPlatformTodos(project),
    ]
      .toSorted((a, b) => Number(b.isEssential) - Number(a.isEssential));
    const found = { ...proposal, kind: kind.name, from, todos };
    if (!proposal.isFallback) return found;
    fallback = found;
  }
  if (fallback !== undefined) return fallback;
  throw new CellError("INVALID_ARGUMENT", `importing ${project.path}: ${whyUnknown(project)}`);
}

/** Names the project's own program if the Compose file only has the services that its developers run beside it. */
function leftOutProgram(project: ProjectFolder, { files }: Proposal): Proposal["todos"] {
  const [at] = markersIn(project, LANGUAGE_KINDS);
  const usesSources = files.some(({ settings }) =>
    settings.some(({ key, value }) => key === "build" || (key === "mounts" && Object.values(value!).includes(".")))
  );
  if (at === undefined || usesSources) return [];
  const text = `No service of the Compose file builds the program of ${at}, so it is not deployed. ` +
    "To deploy it, add a service with build: . to that file, and import again.";
  return [{ at, text, isEssential: false }];
}

/** The files of a project that indicate one of these kinds, at most one for each. */
export function markersIn(project: ProjectFolder, kinds: readonly ProjectKind[] = KINDS): string[] {
  return kinds.flatMap(({ markers }) => markers.find((name) => project.hasFile(name)) ?? []);
}

/** A project's Compose file and Procfile. */
export function processListsIn(project: ProjectFolder): string[] {
  return markersIn(project, APPLICATION_KINDS);
}

function whyUnknown(project: ProjectFolder): string {
  if (!project.hasFolder(".")) return "expected a folder";
  const found = markersIn(project);
  const inner = project.list(".").filter((folder) =>
    !folder.startsWith(".") && KINDS.some(({ markers }) => markers.some((name) => project.hasFile(`${folder}/${name}`)))
  );
  const why = found.length > 0
    ? `found ${found.join(" and ")}, but no start script and no known framework`
    : `found none of ${KINDS.map(({ markers }) => markers[0]).join(", ")}`;
  const advice = inner.length > 0
    ? `Import a folder below it: ${inner.join(", ")}`
    : 'Write the command into a Procfile, as "web: COMMAND", and import again';
  return `${why}. ${advice} (cell help guide import)`;
}
