import { CellError, tolerating } from "../../base/mod.ts";
import type { ProjectFolder, Todo } from "../proposal/mod.ts";

const VERSION_FILES = { node: [".nvmrc", ".node-version"], python3: [".python-version", "runtime.txt"] };
const BASE_IMAGES = { node: /^FROM +node:(\d[\d.]*)/im, python3: /^FROM +python:(\d[\d.]*)/im };
const DOCKERFILES = ["Dockerfile", "docker/Dockerfile"];

/** Names the version of an interpreter that the project asks for, in a file for that purpose, as `declared` or by its image. */
export function versionTodos(
  project: ProjectFolder,
  interpreter: keyof typeof VERSION_FILES,
  declared: { readonly at: string; readonly version: unknown },
): Todo[] {
  const pinned = VERSION_FILES[interpreter]
    .map((at) => ({ at, version: /^(?:python-)?([\w./*-]+)/m.exec(project.text(at) ?? "")?.[1] }));
  const ofImages = DOCKERFILES.map((at) => ({
    at,
    version: BASE_IMAGES[interpreter].exec(tolerating(CellError, () => project.text(at)) ?? "")?.[1],
  }));
  return [...pinned, declared, ...ofImages].filter(({ version }) => typeof version === "string").slice(0, 1).map((
    { at, version },
  ) => ({
    text:
      `The project asks for ${interpreter} ${version}. Cell installs no interpreter, so check its version on your nodes.`,
    at,
    isEssential: false,
  }));
}
