/**
 * Lets the builds that load the program's own code work on a machine that has neither its database nor its secrets.
 * Next.js, SvelteKit and Prisma's settings end if a variable is missing, although they connect to nothing.
 */
import type { Todo } from "../proposal/mod.ts";
import { commandOf } from "./command_line.ts";
import type { NpmProject } from "./npm_project.ts";
import { type Recipe, when } from "./recipe.ts";
import { ENV_FILES } from "./service_proposal.ts";
import { type Source, todoAt } from "./sources.ts";

const READ_VARIABLE = /\benv(?:\.|[([]["'])([A-Z][A-Z\d_]*)/g;
const DATABASE_URL = /^(?:\w*(?:DATABASE|POSTGRES|MYSQL|DB)\w*|DIRECT)_UR[LI]$/;
/** Matches the secrets that only the running server reads. */
const SECRET = /^(?!NEXT_|PUBLIC_|VITE_)\w*(?:SECRET|KEY|TOKEN)$/;
/** Matches a step of a script that needs the database. */
const WRITES_DATABASE =
  /\b(?:prisma (?:migrate (?:deploy|dev)|db (?:push|seed))|drizzle-kit (?:migrate|push)|db:(?:migrate|seed)|migrate:latest|migration:(?:run|up))\b/;
const STATIC_VARIABLES = /\$env\/static\/private/;
const DATABASE_CLIENTS = ["@prisma/client", "drizzle-orm", "pg", "postgres", "mysql2", "better-sqlite3", "kysely"];
/** Matches a page of Next.js without parameters, and the signs that it is rendered for each request or in the browser. */
const FIXED_PAGE = /^(?:src\/)?app\/(?:[^[]*\/)?page\.[jt]sx?$/;
const NOT_PRERENDERED = /["']use client|force-dynamic|\b(?:cookies|headers|connection)\(\)|searchParams/;

/** Gives the build a stand-in for each such variable, and names the code that would keep the build's data. */
export function withoutData(npm: NpmProject, given: Recipe, sources: readonly Source[]): Recipe {
  const recipe = withoutMigration(npm, given);
  const loadsCode = npm.has("next") || npm.has("@sveltejs/kit");
  const code = [...when(loadsCode, ...sources.map(({ text }) => text)), npm.config("prisma")].join("\n");
  // A build copies the variables that these files read into its output.
  const copied = ["next", "svelte", "vite"].map((tool) => npm.config(tool)).join();
  const isSet = ENV_FILES.some((file) => npm.project.hasFile(file));
  const variables = [...new Set([...code.matchAll(READ_VARIABLE)].map(([, name]) => name!))]
    .filter((name) => !isSet && !copied.includes(name) && !(SECRET.test(name) && STATIC_VARIABLES.test(code)))
    .flatMap((name) => standIn(npm, name).map((value) => `${name}=${value}`));
  const installsLoad = npm.expanded("npm run postinstall && npm run prepare").includes("prisma");
  const build = (recipe.build ?? []).map((command) => {
    const loads = /\b(?:build|generate)\b/.test(command.join(" ")) || (installsLoad && command.includes("install"));
    return loads && variables.length > 0
      ? ["env", ...variables, ...command.slice(Number(command[0] === "env"))]
      : command;
  });
  const todos = [
    ...todoAt(sources, STATIC_VARIABLES, {
      text: "The build gets no secrets, and would fix these values for ever. In each such file, read them as env.NAME:",
      lines: ['import { env } from "$env/dynamic/private";'],
      isEssential: true,
    }),
    ...npm.has("next") && DATABASE_CLIENTS.some((name) => npm.has(name)) ? prerenderTodos(npm, sources) : [],
  ];
  return { ...recipe, build, todos: [...recipe.todos ?? [], ...todos] };
}

/** Leaves the database to `before_release`. Scripts for Vercel migrate it in their build. */
function withoutMigration(npm: NpmProject, recipe: Recipe): Recipe {
  // The command has the form `npm run SCRIPT`.
  const script = npm.ownBuild()[0]?.[2] ?? "";
  const names = [script, `post${script}`].filter((name) => npm.scripts.has(name));
  const steps = names.flatMap((name) => npm.expanded(`npm run ${name}`).split(/ *&& */));
  const { kept = ["true"], left } = Object.groupBy(steps, (step) => WRITES_DATABASE.test(step) ? "left" : "kept");
  if (left === undefined || recipe.beforeRelease === undefined) return recipe;
  const build = recipe.build!.map((command) =>
    command.slice(-3).join() === npm.ownBuild().join()
      ? [...command.slice(0, -3), ...commandOf(kept.join(" && "))]
      : command
  );
  const text = `The build cannot reach the database, so it leaves out: ${left.join(", ")}.`;
  const todo = { text, at: "package.json", isEssential: left.some((step) => step.includes("seed")) };
  return { ...recipe, build, todos: [...recipe.todos ?? [], todo] };
}

function standIn(npm: NpmProject, name: string): string[] {
  if (name === "SKIP_ENV_VALIDATION") return ["1"];
  if (SECRET.test(name)) return ["a-stand-in-that-only-the-build-gets"];
  if (!DATABASE_URL.test(name)) return [];
  if (/sqlite|libsql/.test(npm.project.text("package.json")!)) return [":memory:"];
  return [`${npm.has("mysql2") ? "mysql" : "postgresql"}://none:none@localhost:1/none`];
}

function prerenderTodos(npm: NpmProject, sources: readonly Source[]): Todo[] {
  const layout = sources.find(({ path }) => /^(?:src\/)?app\/layout\.[jt]sx?$/.test(path));
  const page = sources.find(({ path, text }) =>
    FIXED_PAGE.test(path) && /\bawait /.test(text) && !NOT_PRERENDERED.test(text)
  );
  if (!layout || !page || NOT_PRERENDERED.test(layout.text) || npm.config("next").includes("cacheComponents")) {
    return [];
  }
  return [{
    text: `Next.js renders ${page.path} during the build, which cannot reach the database. Add to this file:`,
    lines: ['export const dynamic = "force-dynamic";'],
    at: layout.path,
    isEssential: true,
  }];
}
