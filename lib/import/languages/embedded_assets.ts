/** Finds the front ends whose output a compiler puts into the binary. Without it, the compiler fails or the page is empty. */
import { dirname, join, relative } from "node:path";
import { CellError, shellText, tolerating } from "../../base/mod.ts";
import { isCommitted } from "../compose/mod.ts";
import { ProjectFolder } from "../proposal/mod.ts";
import { NpmProject } from "./npm_project.ts";
import type { Command } from "./recipe.ts";
import { readSources } from "./sources.ts";

const USUAL_OUTPUT = /^(?:dist|build|out|\.output)(?:\/|$)/;
const BUILD_SETTINGS = /\.config\.[cm]?[jt]s$|^angular\.json$|^gulpfile\./;

/** The build of the front ends that a program embeds. */
export interface EmbeddedAssets {
  /** Runs before the compiler. */
  readonly build: readonly Command[];
  /** The build's tools, which no node needs. */
  readonly exclude: readonly string[];
}

/** Returns the builds that write to one of the `embedded` paths. These are relative to the project, and may be globs. */
export function embeddedAssets(project: ProjectFolder, embedded: readonly string[]): EmbeddedAssets {
  const paths = embedded.map((path) => join(path.replace(/[^/]*[*?[].*/, ""), "."));
  const manifests = paths.length === 0 ? [] : readSources(project, /(?:^|\/)package\.json$/);
  const found = manifests.flatMap(({ path }) => {
    const folder = dirname(path);
    const npm = tolerating(
      CellError,
      () => new NpmProject(folder === "." ? project : new ProjectFolder(join(project.path, folder))),
    );
    return npm?.scripts.has("build") && paths.some((one) => writesTo(npm, relative(folder, one)))
      ? { folder, npm }
      : [];
  });
  return {
    build: found.flatMap(({ folder, npm }) => {
      const lines = [["cd", `./${folder}`], ...npm.build()].map((words) =>
        words.map((word) => shellText(word, "sh")).join(" ")
      );
      return folder === "." ? npm.build() : [["sh", "-c", lines.join(" && ")]];
    }),
    exclude: found.map(({ folder }) => join(folder, "node_modules")),
  };
}

/** Whether a path is the usual output of a build, or one that its script or its settings name. */
function writesTo(npm: NpmProject, path: string): boolean {
  const { project } = npm;
  // A project commits its bundles so that the compiler alone can build it.
  const [output] = USUAL_OUTPUT.exec(path) ?? [];
  if (output !== undefined) {
    return !readSources(project, /\.js$/, output).some(({ path }) => isCommitted(project, path));
  }
  const script = npm.expanded("npm run build");
  const files = [
    ...script.split(/\s+/).filter((word) => /\.(?:[cm]?[jt]s|sh)$/.test(word)),
    ...project.list(".").filter((name) => BUILD_SETTINGS.test(name)),
  ];
  const texts = [script, ...files.map((file) => tolerating(CellError, () => project.text(file)) ?? "")];
  const named = new RegExp(`(?<![\\w/-])(?:\\./)?${RegExp.escape(path)}(?![\\w-])`);
  return path !== "" && texts.some((text) => named.test(text));
}
