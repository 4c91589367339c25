import type { ProjectFolder, Todo } from "../proposal/mod.ts";
import { type Source, todoAt } from "./sources.ts";

const CHECKED_QUERY = /\bquery(?:_as|_scalar|_file|_file_as)?!\(/;
const CREATES_FILE = /create_if_missing|create_database|mode=rwc/;

/** The steps without which a program of sqlx does not compile, or finds no SQLite file on a node. */
export function sqlxTodos(project: ProjectFolder, sources: readonly Source[]): Todo[] {
  if (!sources.some(({ text }) => text.includes("sqlx"))) return [];
  const isPrepared = project.hasFolder(".sqlx") || project.hasFile("sqlx-data.json");
  const createsFile = sources.some(({ text }) => CREATES_FILE.test(text));
  return [
    ...todoAt(isPrepared ? [] : sources, CHECKED_QUERY, {
      text: "sqlx checks its queries against a database while it compiles. Unless this machine has that, make it:",
      lines: ["cargo install sqlx-cli", "sqlx database setup"],
      isEssential: true,
    }),
    ...todoAt(createsFile ? [] : sources, /\bSqlitePool::connect\(|\bSqlitePoolOptions::new\(/, {
      text: "sqlx does not create a missing SQLite file, unless its URL ends with ?mode=rwc. Add that.",
      isEssential: true,
    }),
  ];
}
