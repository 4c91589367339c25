import { basename, join, relative } from "node:path";
import { shellText } from "../../base/mod.ts";
import { entrypointSetting, firstTables, INIT_FOLDER, TABLES_FOLDER, unrunScripts } from "../add/mod.ts";
import { serverOf } from "../compose/mod.ts";
import { ENGINES } from "../evidence/mod.ts";
import { MIGRATES } from "../migrations/mod.ts";
import { type Import, type ProjectFolder, setting, type SettingsFile, type Todo } from "../proposal/mod.ts";
import { DATABASE_FILE, listOf, valueOf } from "./with_databases.ts";

/** Has the only SQL server of a Compose file run the project's scripts, if nothing else gives it tables. */
export function withTables(project: ProjectFolder, found: Import): Import {
  const engineOf = (file: SettingsFile): string | undefined =>
    ENGINES.find(({ isSql, port }) => isSql && port === serverOf(String(valueOf(file, "image")))?.port)?.added;
  const [server, ...others] = found.files.filter(engineOf);
  if (server === undefined || others.length > 0) return found;
  const settings = found.files.flatMap(({ settings }) => settings);
  const hasOwnCode = found.kind !== "compose" || settings.some(({ value }) => String(value).startsWith("dockerfile:"));
  const hasTables = settings.some(({ key, value = "" }) =>
    key === "before_release" || MIGRATES.test(JSON.stringify(value)) || JSON.stringify(value).includes(INIT_FOLDER)
  );
  const scheme = engineOf(server) === "postgres" ? "postgresql" : "mysql";
  // Without that variable, MySQL chooses no database for the scripts.
  const hasDatabase = scheme === "postgresql" || server.settings.some(({ key }) => key?.endsWith("_DATABASE"));
  const isBuilt = String(valueOf(server, "image")).startsWith("dockerfile:");
  const tables = hasOwnCode && hasDatabase && !hasTables && !isBuilt ? firstTables(project.path, scheme) : undefined;
  if (tables === undefined) return found;
  const source = join(server.folder, String(valueOf(server, "source") ?? "."));
  const mounts = setting("cell", "mounts", {
    ...valueOf(server, "mounts") as Record<string, string> | undefined,
    [INIT_FOLDER]: relative(source, join(server.folder, TABLES_FOLDER)),
  });
  const entrypoint = entrypointSetting(scheme, valueOf(server, "entrypoint") as string[] | undefined);
  const kept = server.settings.filter(({ key }) => key !== "mounts" && key !== "entrypoint");
  const changed = { ...server, settings: [...kept, ...mounts, ...entrypoint] };
  return {
    ...found,
    files: found.files.map((file) => file === server ? changed : file),
    otherFiles: [
      ...found.otherFiles ?? [],
      ...tables.files.map(({ path, text }) => ({ path: join(server.folder, path), text })),
    ],
    todos: [...found.todos, ...tables.todosIn(join(project.path, server.folder))],
    choices: [...found.choices, `${basename(server.folder)} gets tables. ${tables.summary}`],
  };
}

/** Asks to run the scripts with the tables of a lone service's new SQLite file. Cell cannot know that a node has the tool. */
export function sqliteTableTodos(project: ProjectFolder, { files: [file, ...others], todos }: Import): Todo[] {
  const [path, ...more] = listOf(file!, "writable").filter((one) => DATABASE_FILE.test(one));
  const isPlanned = valueOf(file!, "before_release") !== undefined ||
    JSON.stringify(todos).includes("before_release = ");
  if (path === undefined || others.length + more.length > 0 || isPlanned || project.hasFile(path)) return [];
  // The file of a migration also has the statements that undo it.
  const scripts = unrunScripts(project.path, "sqlite").map((one) => one.path).filter((one) => !/(?:^|\/)\d/.test(one));
  const quoted = (file: string): string => shellText(`./${file}`, "sh");
  const database = quoted(path);
  const inputs = scripts.map(quoted);
  return scripts.slice(0, 1).map((at) => ({
    text: `Nothing creates the tables of ${path}. Install sqlite3 on each node, and add below [cell]:`,
    lines: [
      `before_release = ${
        JSON.stringify(["sh", "-c", `test -s ${database} || cat ${inputs.join(" ")} | sqlite3 ${database}`])
      }`,
    ],
    at,
    isEssential: true,
  }));
}
