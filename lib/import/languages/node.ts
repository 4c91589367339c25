import { shellText } from "../../base/mod.ts";
import { type NodeMigration, nodeMigration } from "../migrations/mod.ts";
import type { ProjectFolder } from "../proposal/mod.ts";
import { commandOf, mapSteps } from "./command_line.ts";
import { withAssignedAddress } from "./listen_address.ts";
import { nestOutput } from "./nest_output.ts";
import { FRAMEWORKS, outputFolder, STOCK_SERVER } from "./node_frameworks.ts";
import { NpmProject } from "./npm_project.ts";
import { outsideDataTodos } from "./outside_data.ts";
import { type Language, type Recipe, when } from "./recipe.ts";
import { fixedPortTodos, readSources, type Source } from "./sources.ts";
import { versionTodos } from "./wanted_version.ts";
import { writtenPaths } from "./written_paths.ts";

const LISTENS = /\.listen\(|\bserve\(|\bcreateServer\(|\bnew Hono\b|\bHapi\.server\(/;
const WEB_PACKAGES = ["express", "fastify", "koa", "next", "nuxt", "astro", "vite", "serve", "@adonisjs/core"];
const BUILT_FOLDER = /(?<=[ =](?:\.\/)?)(?:[\w-]+\/)*?(?:dist|build|out|lib|\.output)(?=\/| |$)/g;
/** Matches the option with which a tool such as Tailwind or esbuild is told a path in the project to write. */
const OUTPUT_OPTION = / (?:-o|--out(?:put|file|dir|-dir))[= ](?:\.\/)?(\w[\w.-]*(?:\/\w[\w.-]*)*)\/?(?= |$)/g;
/** A server has no `.env`, and its files do not change. */
const DEVELOPMENT_OPTIONS = / --env-file[= ]\S+| --watch(?= |$)| --hot\b|(?<=^tsx) watch\b/g;
const DEVELOPMENT_SERVER = /^(?:(?:ng|webpack|vue-cli-service) serve|gatsby develop|docusaurus start|parcel|vite)\b/;
/** The large parts of Next.js that only a build needs. */
const NEXT_TOOLS = [".next/cache", ".next/dev", "node_modules/**/@next/swc-*", "node_modules/**/next/**/*.map"];

/** Projects with a `package.json`. */
export const NODE: Language = {
  name: "node",
  markers: ["package.json"],
  programs: /\b(?:node|npm|npx|pnpm|yarn|bun) /,
  recipe,
};

function recipe(project: ProjectFolder, given?: string): Recipe | undefined {
  const npm = new NpmProject(project);
  const script = ["start:prod", "start"].find((name) => npm.scripts.has(name));
  const written = withoutBuild(npm, npm.expanded(given ?? (script === undefined ? "" : `npm run ${script}`)))
    .replace(/^dotenv (?:-e \S+ )*-- /, "").replace(/^nx serve$/, (line) => nxOutput(project) ?? line);
  // In the command of a worker or a migration, a port is that of another server.
  const start = given === undefined || /\b(?:start|start:prod|serve)$/.test(given)
    ? withAssignedAddress(written)
    : written;
  const sources = readSources(project, /(?<!\.config)\.[cm]?[jt]sx?$|^bin\/www$/);
  const framework = FRAMEWORKS.find(({ dependency }) => npm.has(dependency));
  const isStock = start === "" ? !project.hasFile("server.js") : STOCK_SERVER.test(start);
  const stock = isStock ? framework?.recipe(npm, writtenPaths(project, sources)) : undefined;
  const line = start || entryLine(npm);
  const migration = nodeMigration(project);
  const server = stock ?? (line === "" ? undefined : ownServer(npm, line, sources, migration?.line));
  const found = server?.command && migration ? withMigration(npm, server, migration) : server;
  return found && {
    ...found,
    title: `${found.title}, with ${npm.manager}`,
    ...found.command && { env: { NODE_ENV: "production", ...found.env } },
    todos: [
      ...found.todos ?? [],
      ...found.command ? outsideDataTodos(sources) : [],
      ...when(
        found.command && !found.entry,
        ...versionTodos(project, "node", { at: "package.json", version: npm.nodeVersions }),
      ),
      ...when(npm.lacksApprovals && found.build !== undefined && found.build.length > 0, {
        text: "From version 11, pnpm fails until you have said which dependencies may run their build scripts:",
        lines: ["pnpm install", "pnpm approve-builds"],
        at: "pnpm-lock.yaml",
        isEssential: true,
      }),
      ...when(found.command && npm.hasOldPnpm, {
        text:
          "This pnpm installs native addons only for this machine. For other platforms, import with pnpm 10.14 or later.",
        at: "package.json",
        isEssential: false,
      }),
    ],
  };
}

function withMigration(npm: NpmProject, server: Recipe, { tool, line, todos }: NodeMigration): Recipe {
  // The servers of Next.js and Nuxt have their own copies of the packages, without the migration's.
  const isBundled = server.exclude?.includes("node_modules");
  const framework = `node_modules/${npm.has("next") ? "next" : "nuxt"}`;
  const isBun = server.command![0] === "bun";
  return {
    ...server,
    ...isBundled && {
      build: [...server.build!, ...npm.installForNodes()],
      exclude: server.exclude!.map((path) => path === "node_modules" ? framework : path),
    },
    // Cell's own Bun runs no tool of npm.
    entry: undefined,
    beforeRelease: commandOf(isBun && line.startsWith(tool) ? `bun --bun run ${line}` : line),
    todos: [...server.todos ?? [], ...todos],
  };
}

/** The command line for the result of Nx's build. `nx serve` would build again on the node. */
function nxOutput(project: ProjectFolder): string | undefined {
  const text = project.text("project.json") ?? "";
  const folder = /"outputPath":\s*"([\w./-]+)"/.exec(text)?.[1];
  return folder && /"(?:platform|target)":\s*"node"/.test(text) ? `node ${folder}/main.js` : undefined;
}

/** Removes the build from a start script, because the node gets its result. */
function withoutBuild(npm: NpmProject, line: string): string {
  const build = npm.expanded("npm run build").split(/ *&& */);
  return line.split(" && ").filter((step) => !build.includes(step)).join(" && ");
}

/** The command line for a project without a start script; empty if there is no entry file. */
function entryLine({ project, main, manager, scripts }: NpmProject): string {
  const names = ["server.js", ...main === undefined ? [] : [main], "index.js", "app.js", "src/index.js"];
  const entry = [...names, ...when(manager === "bun", "index.ts", "src/index.ts")]
    .find((name) => project.hasFile(name) || (name === main && name.includes("/") && scripts.has("build")));
  return entry === undefined ? "" : `${manager === "bun" ? "bun" : "node"} ${shellText(entry, "sh")}`;
}

function ownServer(npm: NpmProject, script: string, sources: readonly Source[], migration = ""): Recipe {
  const ofNest = npm.expanded("npm run build").includes("nest build") ? nestOutput(npm.project) : undefined;
  const line = mapSteps(
    script,
    (step) =>
      step.replace(/^nodemon\b.* (\S+\.[cm]?js)$/, "node $1").replace(/^nest start.*/, "node dist/main")
        .replace(/(?<= (?:\.\/)?)dist(?=\/main\b)/, ofNest ?? "dist").replace(DEVELOPMENT_OPTIONS, ""),
  );
  const files = npm.ownBuild().length === 0 ? [] : builtFolders(npm, line);
  // Compiled code finds its neighbours in the output folder.
  const running = sources.map(({ path, text }) => ({
    path: path.replace(/^src(?=\/.*\.ts$)/, ofNest ?? files[0] ?? "src"),
    text,
  }));
  const listens = line.includes("{port}") || WEB_PACKAGES.some((name) => npm.has(name)) ||
    sources.some(({ text }) => LISTENS.test(text));
  const entry = /^bun (?:run )?([\w./-]+\.[jt]sx?)$/.exec(line)?.[1];
  const tools = line.split(/[ =/]/).filter((word) => npm.has(word) && !npm.dependencies.has(word))
    .filter((word) => !migration.split(" ").includes(word));
  return {
    title: "A JavaScript program",
    build: [...npm.build(), ...npm.installForNodes()],
    command: commandOf(line),
    entry: entry && !npm.project.text(entry)?.includes("import.meta.main") ? entry : undefined,
    files,
    exclude: when(npm.has("next"), ...NEXT_TOOLS),
    data: writtenPaths(npm.project, running),
    disposable: when(npm.has("next"), ".next/cache/"),
    http: listens ? {} : undefined,
    todos: [
      ...when(!line.includes("{port}"), ...fixedPortTodos(sources, LISTENS, "Number(process.env.PORT || 3000)")),
      ...when(DEVELOPMENT_SERVER.test(line), {
        text: "The command is a development server. Replace it with [cell.http] static, and the folder of the build.",
        isEssential: true,
      }),
      ...tools.map((name) => ({
        text: `The command needs ${name}, and a node gets no devDependencies. Move it to dependencies.`,
        at: "package.json",
        isEssential: true,
      })),
    ],
  };
}

/** The folders that the build script writes. Git usually ignores them, so `files` has to name them. */
function builtFolders(npm: NpmProject, line: string): string[] {
  const { project } = npm;
  const build = npm.expanded("npm run build");
  const named = (line === "node ." ? ` ${npm.main}` : line).match(BUILT_FOLDER) ?? [];
  const hasPage = /^vite build|&& vite build/.test(build) && project.hasFile("index.html");
  const folders = [
    ...named,
    ...when(/\btsc(?: &|$)/.test(build), outputFolder(project.text("tsconfig.json") ?? "", "outDir", "")),
    ...when(hasPage, outputFolder(npm.config("vite"), "outDir", "dist")),
    ...when(/\b(?:react-router|react-scripts|remix) (?:vite:)?build/.test(build) || npm.has("@sveltejs/kit"), "build"),
    ...when(build.includes("next build"), ".next"),
    ...[...build.matchAll(OUTPUT_OPTION)].map(([, path]) => path!),
    ...project.list(".").filter((name) => build.split(/[ =/]/).includes(name) && project.hasFile(`${name}/index.html`))
      .filter((name) => project.hasFile(`${name}/package.json`)).map((name) => `${name}/dist`),
    ...["dist", "build", "client/build", "frontend/build"].filter((name) =>
      named.length === 0 && project.hasFolder(name)
    ),
  ];
  return [...new Set(folders)].filter((folder) => folder !== "");
}
