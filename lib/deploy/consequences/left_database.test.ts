import { expect, test } from "bun:test";
import type { DeployChange } from "../../service/agent_api/mod.ts";
import { leftDatabase } from "./left_database.ts";

const FOLDER = { key: "env.PGDATA", before: null, after: "(hidden)" };
const UNREADABLE = { key: "env.*", before: "(hidden)", after: null };
const image = (before: string, after: string): DeployChange => ({ key: "image", before, after });

test.each<[string, DeployChange[], boolean]>([
  ["another folder", [FOLDER], true],
  ["another major version", [image("postgres:17 (a)", "docker.io/library/postgres:18-alpine (b)")], true],
  ["a tag of pgvector", [image("pgvector/pgvector:pg18 (a)", "pgvector/pgvector:pg15 (b)")], true],
  ["another minor version", [image("postgres:18.1 (a)", "postgres:18.2 (b)")], false],
  ["another program", [image("redis:7 (a)", "redis:8 (b)")], false],
  ["unreadable variables", [FOLDER, UNREADABLE], false],
  ["unreadable variables and another version", [UNREADABLE, image("postgres:18 (a)", "postgres:15 (b)")], true],
])("whether a release leaves the data behind: %s", (_, changes, isLeft) => {
  expect(leftDatabase({ service: "db", isNew: false, changes }) !== undefined).toBe(isLeft);
  expect(leftDatabase({ service: "db", isNew: true, changes })).toBeUndefined();
});
