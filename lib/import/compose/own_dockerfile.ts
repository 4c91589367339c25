/** Finds the Dockerfile that builds a whole project. It may lie in a folder for packaging, and still copy from the top. */
import { dirname, join } from "node:path";
import { CellError, tolerating } from "../../base/mod.ts";
import type { ProjectFolder } from "../proposal/mod.ts";
import { readDockerfile } from "./dockerfile.ts";

/** The names of a Dockerfile, the preferred one first. */
export const DOCKERFILE_NAMES: readonly string[] = ["Dockerfile", "dockerfile", "Containerfile"];
const PACKAGING_FOLDERS = [
  ...["docker", "Docker", ".docker", "container", "deploy", "deploy/docker", "deployment", "deployments"],
  ...["build", "build/docker", "build/package", "packaging", "packaging/docker", "etc", "ci", "infra", "ops"],
];

/** The usual places of a project's Dockerfile, the preferred one first. */
export const DOCKERFILE_PATHS: readonly string[] = [".", ...PACKAGING_FOLDERS]
  .flatMap((folder) => DOCKERFILE_NAMES.map((name) => join(folder, name)));

/** The path of the Dockerfile whose context is the whole project, if there is one. */
export function ownDockerfile(project: ProjectFolder): string | undefined {
  return DOCKERFILE_PATHS.find((file) =>
    project.hasFile(file) && (dirname(file) === "." || copiesFromTop(project, file))
  );
}

/** Whether a Dockerfile in a folder copies files that only the top of the project has. */
export function copiesFromTop(project: ProjectFolder, file: string): boolean {
  const folder = dirname(file);
  const { copied } = readDockerfile(tolerating(CellError, () => project.text(file)) ?? "");
  const exists = (path: string): boolean =>
    project.hasFile(path) || project.hasFolder(path) ||
    project.list(dirname(path)).some((name) => new Bun.Glob(path).match(join(dirname(path), name)));
  // In a folder such as `backend`, `COPY . .` means that folder.
  return copied.some((path) =>
    path === "." ? PACKAGING_FOLDERS.includes(folder) : exists(path) && !exists(join(folder, path))
  );
}
