import { dirname, join } from "node:path";
import { CellError, orElse, tolerating } from "../../base/mod.ts";
import type { ProjectFolder, Todo } from "../proposal/mod.ts";

/** A tool for migrations. */
interface Tool {
  /** The npm package. */
  readonly name: string;
  /** Its usual command. */
  readonly line: string;
  /** Matches that command with a project's options, to the end of a script's step. */
  readonly step: RegExp;
  /** Whether the project has the files that the usual command reads. */
  readonly isSetUp: (project: ProjectFolder) => boolean;
  /** The command that writes the first migration, if the project has only a schema. */
  readonly firstStep?: (project: ProjectFolder) => string | false;
}

/** The migration of a JavaScript project. */
export interface NodeMigration {
  /** The npm package that runs it. */
  readonly tool: string;
  readonly line: string;
  readonly todos: readonly Todo[];
}

const TOOLS: readonly Tool[] = [
  {
    name: "drizzle-kit",
    line: "drizzle-kit migrate",
    step: /\bdrizzle-kit migrate\b.*/,
    isSetUp: (project) => drizzleConfig(project) !== undefined,
    firstStep: (project) => {
      const folder = /\bout"?:\s*["'`]([\w./-]+)/.exec(drizzleConfig(project) ?? "")?.[1] ?? "drizzle";
      return project.list(folder).length === 0 && "npx drizzle-kit generate";
    },
  },
  {
    name: "prisma",
    line: "prisma migrate deploy",
    step: /\bprisma migrate deploy\b.*/,
    // Prisma has no migrations for MongoDB.
    isSetUp: (project) =>
      (project.list(".").some((name) => /^prisma(?:\.config\.\w+)?$/.test(name)) ||
        /"prisma"\s*:\s*\{[^}]*"schema"/.test(textOf(project, "package.json"))) &&
      !textOf(project, "prisma/schema.prisma").includes('"mongodb"'),
    firstStep: (project) =>
      project.hasFile("prisma/schema.prisma") && project.list("prisma/migrations").length === 0 &&
      "npx prisma migrate dev --name init",
  },
  {
    name: "knex",
    line: "knex migrate:latest",
    step: /\bknex (?:.* )?migrate:latest\b.*/,
    isSetUp: (project) =>
      project.list(".").some((name) =>
        name.startsWith("knexfile.") &&
        (project.hasFolder("migrations") || textOf(project, name).includes("migrations"))
      ),
  },
  {
    name: "sequelize-cli",
    line: "sequelize-cli db:migrate",
    step: /\bsequelize(?:-cli)? db:migrate(?= |$).*/,
    isSetUp: (project) => project.hasFile(".sequelizerc") || project.hasFolder("migrations"),
  },
];

/** The npm packages of the tools. */
export const NODE_TOOLS: readonly string[] = TOOLS.map(({ name }) => name);

/** Matches the names and the steps of scripts for another database than that of production, or that destroy data. */
const NOT_FOR_PRODUCTION =
  /(?<![a-z])(?:dev(?:elopment)?|test(?:ing)?|e2e|local|staging|reset|fresh|down|rollback)(?![a-z])/i;
/** Matches the calls with which a project's own script applies the migrations of Drizzle or Knex. */
const MIGRATOR = /drizzle-orm\/[\w-]+\/migrator|\.migrate\.latest\(/;
/** Matches the import of a file of the project, without its ending. */
const OWN_IMPORT = /["'](\.\.?\/[\w./-]+?)(?:\.m?[jt]s)?["']/g;
const RUNS_FILE = /\b(tsx|ts-node|node|bun)(?: run)?((?: \S+)*?) ([\w./-]+\.[cm]?[jt]s)$/;

/** Returns the migration of a folder with a `package.json`. The project's own script comes first, for its options. */
export function nodeMigration(project: ProjectFolder): NodeMigration | undefined {
  const manifest = orElse(() => Object(JSON.parse(textOf(project, "package.json"))), {});
  const packages = { ...manifest.dependencies, ...manifest.devDependencies };
  const steps = Object.entries({ ...manifest.scripts }).filter(([name]) => !NOT_FOR_PRODUCTION.test(name))
    .flatMap(([name, script]) => String(script).split(/&&|\|\||;/).map((step) => ({ name, step: step.trim() })))
    .filter(({ step }) => !NOT_FOR_PRODUCTION.test(step));
  for (const { name: tool, line, step: pattern, isSetUp, firstStep } of TOOLS.filter(({ name }) => name in packages)) {
    const [written] = steps.flatMap(({ name, step }) =>
      pattern.exec(step)?.[0] ?? (name.includes("migrat") ? migratorLine(project, step) : undefined) ?? []
    );
    // A start script that pushes the schema would leave tables that no migration knows.
    const isPushed = /\bpush\b/.test(String(manifest.scripts?.start));
    if (written === undefined && (!isSetUp(project) || isPushed)) continue;
    const first = (written ?? line) === line && firstStep?.(project);
    const text = `${tool} has no migrations yet, so the database would get no tables. Write the first:`;
    const todos = first ? [{ text, lines: [first], isEssential: true }] : runnerTodos(written ?? line, packages);
    return { tool, line: written ?? line, todos };
  }
  return undefined;
}

/** Asks for a runner of TypeScript that a script downloads at each run, as with `npx`. */
function runnerTodos(line: string, packages: object): Todo[] {
  const [runner] = /^(?:tsx|ts-node)(?= )/.exec(line) ?? [];
  if (runner === undefined || runner in packages) return [];
  const text = `The migration runs with ${runner}, which a node does not download. Add it to devDependencies.`;
  return [{ text, at: "package.json", isEssential: true }];
}

/** The command of a step that runs a file with a migrator, without the env file, which a node lacks. */
function migratorLine(project: ProjectFolder, step: string): string | undefined {
  const [, runner, options = "", file = ""] = RUNS_FILE.exec(step) ?? [];
  const imported = [...textOf(project, file).matchAll(OWN_IMPORT)]
    .flatMap(([, path]) => ["ts", "js", "mjs"].map((ending) => join(dirname(file), `${path}.${ending}`)));
  if (![file, ...imported].some((path) => MIGRATOR.test(textOf(project, path)))) return undefined;
  return `${runner}${options.replace(/ --env-file[= ]\S+/g, "")} ${file}`;
}

function drizzleConfig(project: ProjectFolder): string | undefined {
  const name = project.list(".").find((name) => /^drizzle\.config\.(?:[jt]s|json)$/.test(name));
  return name && textOf(project, name);
}

function textOf(project: ProjectFolder, path: string): string {
  return tolerating(CellError, () => project.text(path)) ?? "";
}
