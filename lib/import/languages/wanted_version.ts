import type { ProjectFolder, Todo } from "../proposal/mod.ts";

const VERSION_FILES = { node: [".nvmrc", ".node-version"], python3: [".python-version", "runtime.txt"] };

/** Names the version of an interpreter that the project asks for, in a file for that purpose or else as `declared`. */
export function versionTodos(
  project: ProjectFolder,
  interpreter: keyof typeof VERSION_FILES,
  declared: { readonly at: string; readonly version: unknown },
): Todo[] {
  const pinned = VERSION_FILES[interpreter]
    .map((at) => ({ at, version: /^(?:python-)?([\w./*-]+)/m.exec(project.text(at) ?? "")?.[1] }));
  return [...pinned, declared].filter(({ version }) => typeof version === "string").slice(0, 1).map((
    { at, version },
  ) => ({
    text:
      `The project asks for ${interpreter} ${version}. Cell installs no interpreter, so check its version on your nodes.`,
    at,
    isEssential: false,
  }));
}
