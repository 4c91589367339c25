import { CellError, tolerating } from "../../base/mod.ts";
import { DOCKERFILE_NAMES } from "../compose/mod.ts";
import type { ProjectFolder, Todo } from "../proposal/mod.ts";

const VERSION_FILES = { node: [".nvmrc", ".node-version"], python3: [".python-version", "runtime.txt"] };
/** The tag of a development container may begin with the version of the image itself, as in `1-3.12`. */
const BASE_IMAGES = {
  node: /^FROM +node:(\d[\d.]*)/im,
  python3: /(?:^FROM +|"image": *")(?:[\w./-]+\/)?python:(?:\d-)?(\d[\d.]*)/im,
};

/** A version of an interpreter, and the file that asks for it. */
export interface WantedVersion {
  readonly at: string;
  readonly version: unknown;
}

type Interpreter = keyof typeof VERSION_FILES;

/** Names the version of an interpreter that the project asks for, in a file for that purpose, as `declared` or by its image. */
export function versionTodos(project: ProjectFolder, interpreter: Interpreter, declared: WantedVersion): Todo[] {
  return wantedVersions(project, interpreter, declared).slice(0, 1).map(({ at, version }) => ({
    text:
      `The project asks for ${interpreter} ${version}. Cell installs no interpreter, so check its version on your nodes.`,
    at,
    isEssential: false,
  }));
}

/** Like `versionTodos`, for pinned packages. Those with native code have no wheel for a Python that came after them. */
export function pinnedPythonTodos(project: ProjectFolder, declared: WantedVersion): Todo[] {
  for (const { at, version } of wantedVersions(project, "python3", declared)) {
    const [minor] = /^3\.\d+/.exec(String(version)) ?? [];
    if (minor === undefined) continue;
    const text = `The project asks for python3 ${version}, and its pinned packages may not install for another. ` +
      `If your nodes have another, install python${minor} there, and write that name for python3 in [cell] command ` +
      "and before_release.";
    return [{ text, at, isEssential: true }];
  }
  return versionTodos(project, "python3", declared);
}

function wantedVersions(project: ProjectFolder, interpreter: Interpreter, declared: WantedVersion): WantedVersion[] {
  const pinned = VERSION_FILES[interpreter]
    .map((at) => ({ at, version: /^(?:python-)?([\w./*-]+)/m.exec(project.text(at) ?? "")?.[1] }));
  const files = [
    ...DOCKERFILE_NAMES,
    "docker/Dockerfile",
    ".devcontainer/Dockerfile",
    ".devcontainer/devcontainer.json",
  ];
  const ofImages = files.map((at) => ({
    at,
    version: BASE_IMAGES[interpreter].exec(tolerating(CellError, () => project.text(at)) ?? "")?.[1],
  }));
  return [...pinned, declared, ...ofImages].filter(({ version }) => typeof version === "string");
}
