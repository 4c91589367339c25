import { basename, join, relative } from "node:path";
import { shellText } from "../../base/mod.ts";
import {
  ProjectFolder,
  type ProjectKind,
  type Proposal,
  SERVICES_FOLDER,
  setting,
  validName,
} from "../proposal/mod.ts";
import { withCommandData } from "./command_data.ts";
import { NODE } from "./node.ts";
import { NpmProject } from "./npm_project.ts";
import { serviceProposal } from "./service_proposal.ts";
import { workspaceOf } from "./workspace.ts";

/** Matches a start script that only starts the scripts of the workspace's packages. */
const DELEGATES =
  /\b(?:turbo|lerna|nx|concurrently|workspaces?)\b|\s(?:-w|-ws|-r|-F|--filter|--recursive|--prefix|--cwd)\b|^cd /;
/** Matches the folders whose programs are no part of the product. */
const AUXILIARY = /(?:^|\/)(?:examples?|e2e|tests?|tooling|tools|scripts|playgrounds?|storybook|templates?)(?:\/|$)/;

/** The top of a workspace becomes an application, with a service for each package that is a program. */
export const WORKSPACE: ProjectKind = { name: "workspace", markers: ["package.json"], propose };

function propose(project: ProjectFolder): Proposal | undefined {
  const workspace = workspaceOf(project);
  if (workspace?.root !== project.path) return undefined;
  if (!DELEGATES.test(new NpmProject(project).expanded("npm run start")) && NODE.recipe(project)) return undefined;
  const { members } = workspace;
  const names = new Set<string>();
  const services = members.flatMap(({ name: packageName, path }) => {
    const source = relative(project.path, path);
    if (AUXILIARY.test(source) || members.some(({ needs }) => needs.includes(packageName))) return [];
    const folder = new ProjectFolder(path);
    const npm = new NpmProject(folder, project);
    const recipe = NODE.recipe(folder);
    // A library has an entry file too, and an app for phones has a start script.
    if (recipe === undefined || npm.has("react-native") || !(recipe.http || npm.scripts.has("start"))) return [];
    const name = validName(names.has(validName(basename(path))) ? source : basename(path));
    names.add(name);
    const proposal = serviceProposal(folder, withCommandData(folder, recipe), {
      name,
      folder: `${SERVICES_FOLDER}/${name}`,
      settings: setting("cell", "source", join("../..", source), "All paths below are relative to this folder."),
    });
    return [inFolder(source, proposal)];
  });
  if (services.length === 0) return undefined;
  return {
    files: [
      { folder: ".", settings: setting("app", "name", project.name, `The services are in ${SERVICES_FOLDER}/.`) },
      ...services.flatMap(({ files }) => files),
    ],
    otherFiles: services.flatMap(({ otherFiles = [] }) => otherFiles),
    choices: services.flatMap(({ choices }) => choices),
    todos: services.flatMap(({ todos }) => todos),
  };
}

/** Makes the paths of a package's proposal relative to the workspace. */
function inFolder(source: string, proposal: Proposal): Proposal {
  return {
    ...proposal,
    otherFiles: proposal.otherFiles!.map(({ path, text }) => ({ path: join(source, path), text })),
    todos: proposal.todos.map((todo) => ({
      ...todo,
      at: join(source, todo.at ?? "package.json"),
      ...todo.lines && {
        lines: todo.lines.map((line) => line.replace(/(?<=--env-file )\S+/, (file) => shellText(join(source, file)))),
      },
    })),
  };
}
