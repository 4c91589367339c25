import { basename, dirname, join } from "node:path";
import { CellError, tolerating } from "../../base/mod.ts";
import type { ProjectFolder } from "../proposal/mod.ts";
import { mapSteps } from "./command_line.ts";
import { embeddedAssets } from "./embedded_assets.ts";
import { commandWithEnvFile } from "./needed_env_file.ts";
import { outsideDataTodos } from "./outside_data.ts";
import { BUILD_FOLDER, type Language, type Recipe, when } from "./recipe.ts";
import { portTodos, readSources, settingsOf, type Source } from "./sources.ts";
import { writtenPaths } from "./written_paths.ts";

const LISTENS = /ListenAndServe|http\.Serve|\b(?:gin\.(?:Default|New)|echo\.New|fiber\.New)\(/;
const ADDRESS_FLAG = /\bflag\.\w+\((?:&[\w.]+, *)?"(addr|address|listen|http|port)", *("[^"]*:)?/;
/** Matches the subcommand of Cobra that starts a server, and its flag for the port. */
const SUBCOMMAND = /\bUse: +"(serve|server)\b/;
const PORT_FLAG = /Flags\(\)\.\w+\((?:&[\w.]+, *)?"port",/;
/** Matches a server of Gin without an address, which then reads PORT. */
const GIN_AT_PORT = /\b(\w+) :?= gin\.(?:Default|New)\(\)[^]*\b\1\.Run\(\)/;
const SQLITE_TAG = /\b(?:sqlite_(?:fts5|json1?|foreign_keys|math_functions)|fts5)\b/g;
const BINARIES = `${BUILD_FOLDER}/bin`;

/** Projects with a `go.mod`. */
export const GO: Language = { name: "go", markers: ["go.mod"], programs: /^(?:go run |(?:\.\/)?bin\/)/, recipe };

function recipe(project: ProjectFolder, given?: string): Recipe | undefined {
  const sources = readSources(project, /\.go$/);
  // A generator beside a library is a `main` too, and Go builds none that has this line.
  const mains = sources.filter(({ path, text }) =>
    /^package main\b/m.test(text) && !/^\/\/(?:go:| \+)build (?:ignore|mage|tools)\b/m.test(project.text(path)!)
  );
  const folders = [...new Set(mains.map(({ path }) => dirname(path)))];
  const textOf = (folder: string): string =>
    mains.filter(({ path }) => dirname(path) === folder).map(({ text }) => text).join("\n");
  const goMod = project.text("go.mod")!;
  const module = /^module\s+"?([^\s"]+)/m.exec(goMod)?.[1]?.replace(/\/v\d+$/, "") ?? project.name;
  const nameOf = (folder: string): string => basename(folder === "." ? module : folder);
  const main = folders.find((folder) => /\b(?:server|api|web)$/.test(folder)) ??
    folders.find((folder) => LISTENS.test(textOf(folder))) ??
    folders.find((folder) => nameOf(folder) === nameOf(".")) ?? folders[0];
  if (main === undefined) return undefined;
  const [, flag, hasHost] = ADDRESS_FLAG.exec(textOf(main)) ?? [];
  const option = flag === undefined ? "" : ` -${flag}=${flag === "port" && !hasHost ? "" : "{host}:"}{port}`;
  const line = mapSteps(
    given ?? nameOf(main) + (option || subcommandOf(sources)),
    (step) =>
      step.replace(/^(?:go run )?(\S+)/, (written, word: string) => {
        const name = nameOf(word.endsWith(".go") ? dirname(word) : word);
        return folders.map(nameOf).includes(name) ? `${BINARIES}/${name}` : written;
      }),
  );
  const needsC = goMod.includes("mattn/go-sqlite3");
  // Without its tags, go-sqlite3 compiles and then fails at the first query that needs such a feature.
  const makefile = project.text("Makefile") ?? project.text("makefile") ?? "";
  const tags = when(needsC, ...new Set(makefile.match(SQLITE_TAG)));
  const build = ["go", "build", ...when(tags.length > 0, `-tags=${tags.join()}`)];
  const target = given !== undefined ? "./..." : main === "." ? main : `./${main}`;
  const withSettings = [...sources, ...settingsOf(project)];
  const assets = embeddedAssets(project, sources.flatMap(({ path }) => embeddedPaths(project, path)));
  return {
    title: `A Go program, built from ${target}`,
    build: [...assets.build, [
      "env",
      "GOARCH={goarch}",
      ...when(needsC, "CGO_ENABLED=1"),
      ...build,
      "-o",
      `${BINARIES}/`,
      target,
    ]],
    ...commandWithEnvFile(line, sources),
    files: [BINARIES],
    exclude: [...new Set([...["vendor", "node_modules"].filter((name) => project.hasFolder(name)), ...assets.exclude])],
    data: writtenPaths(project, withSettings),
    // Such a program refuses to start with an old schema.
    env: sources.some(({ text }) => text.includes('"RUN_MIGRATIONS"')) ? { RUN_MIGRATIONS: "1" } : {},
    http: sources.some(({ text }) => LISTENS.test(text)) ? {} : undefined,
    todos: [
      ...when(
        flag === undefined && !line.includes("{port}") && !sources.some(({ text }) => GIN_AT_PORT.test(text)),
        ...portTodos(sources, LISTENS, 'os.Getenv("HOST") + ":" + os.Getenv("PORT")'),
      ),
      ...outsideDataTodos(withSettings),
      ...when(given === undefined && folders.length > 1, {
        text: `Of the programs ${
          folders.join(", ")
        }, only ${main} runs. For several, write a Procfile and import again.`,
        isEssential: true,
      }),
      ...when(needsC, {
        text: "go-sqlite3 needs a C compiler for each platform of your nodes. modernc.org/sqlite needs none.",
        isEssential: false,
      }),
    ],
  };
}

/** The patterns of a file's `//go:embed` lines, relative to the project. A `Source` has lost those with its comments. */
function embeddedPaths(project: ProjectFolder, file: string): string[] {
  const text = tolerating(CellError, () => project.text(file)) ?? "";
  return [...text.matchAll(/^[ \t]*\/\/go:embed +(.*)/gm)].flatMap(([, patterns]) => patterns!.match(/[^\s"`]+/g) ?? [])
    .map((pattern) => join(dirname(file), pattern.replace(/^all:/, "")));
}

/** The arguments that start the server of a program with subcommands. Without them, it prints its help and exits. */
function subcommandOf(sources: readonly Source[]): string {
  const { text = "" } = sources.find(({ text }) => SUBCOMMAND.test(text)) ?? {};
  return text && ` ${SUBCOMMAND.exec(text)![1]}${PORT_FLAG.test(text) ? " --port={port}" : ""}`;
}
