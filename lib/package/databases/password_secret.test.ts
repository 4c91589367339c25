import { expect, test } from "bun:test";
import { templateValue } from "../../base/mod.ts";
import { parseServiceConfig, type ServiceConfig } from "../config/mod.ts";
import {
  databaseOf,
  isRotationStep,
  passwordSecretOf,
  placesOfPassword,
  POSTGRES,
  scriptCommand,
  withMajor,
} from "./mod.ts";

function server(image: string, more = "", port = 5432): ServiceConfig {
  return parseServiceConfig("cell.toml", `[cell]\nimage = "${image}"\n${more}\n[cell.tcp]\nport = ${port}`);
}

test.each([
  ["postgres", server("postgis/postgis:16-3.4")],
  ["mariadb", server("mysql:8")],
  ["redis", server("own/cache", 'volumes = ["/data"]', 6379)],
  [undefined, server("edoburu/pgbouncer")],
  [undefined, parseServiceConfig("cell.toml", '[cell]\nimage = "postgres:18"')],
])("an image is %s", (name, config) => {
  expect(databaseOf(config)?.name).toBe(name!);
});

test.each([
  ["DB", server("postgres"), { POSTGRES_PASSWORD: templateValue("${DB}") }],
  ["DB", server("postgres", 'mounts = { "/run/db" = "{secret:DB}" }'), { POSTGRES_PASSWORD_FILE: "/run/db" }],
  ["MYSQL_ROOT_PASSWORD", server("mariadb"), {}],
  ["DB", server("redis", 'command = ["redis-server", "--requirepass", "{secret:DB}"]'), {}],
  [undefined, server("postgres"), { POSTGRES_PASSWORD: "plain" }],
  [undefined, server("postgres"), { POSTGRES_PASSWORD: templateValue("x${DB}") }],
  [undefined, server("mysql"), {}],
])("the password is the secret %s", (name, config, env) => {
  expect(passwordSecretOf(config, env, ["DB", "MYSQL_ROOT_PASSWORD"])).toBe(name!);
});

test("only the steps of a rotation spare a database its restart", () => {
  const old = { POSTGRES_PASSWORD: "old" };
  const both = { ...old, _CELL_NEXT_POSTGRES_PASSWORD: "new" };
  const isStep = isRotationStep.bind(undefined, server("postgres"));
  expect([isStep(old, both), isStep(both, { ...both, POSTGRES_PASSWORD: "new" }), isStep(both, old)]).not.toContain(
    false,
  );
  expect([isStep(old, old), isStep(both, { ...both, POSTGRES_PASSWORD: "x" }), isStep(old, { ...both, TZ: "UTC" })])
    .not.toContain(true);
  expect(isRotationStep(server("own/api", "", 80), old, both)).toBe(false);
});

test("a password is found in URLs and under names for passwords, and not as a user", () => {
  const variables = {
    URL: "postgres://ann:postgres@db/shop",
    DSN: "host=db password=postgres user=ann",
    DB_PASS: "postgres",
    DB_USER: "postgres",
    OTHER_URL: "postgres://postgres:other@db/postgres?password=postgres2",
  };
  expect(placesOfPassword(Object.entries(variables), ["postgres"])).toEqual(["URL", "DSN", "DB_PASS"]);
  expect(placesOfPassword(Object.entries(variables), [])).toEqual([]);
});

test.each([
  ["postgres:15.4-alpine", "postgres:18-alpine"],
  ["localhost:15/postgres:15@sha256:00", "localhost:15/postgres:18"],
  ["pgvector/pgvector:0.8.0-pg15", "pgvector/pgvector:0.8.0-pg18"],
  ["postgres:150", undefined],
  ["postgres", undefined],
])("%s becomes %s", (reference, upgraded) => {
  expect(withMajor(reference, 15, 18)).toBe(upgraded!);
});

test("a script reads an imported image's user, database and password as text", () => {
  const env = { PATH: process.env["PATH"]!, POSTGRES_USER: "ann $(id)", POSTGRES_PASSWORD_FILE: "/dev/stdin" };
  const command = scriptCommand(POSTGRES, 'echo "$PGUSER|$PGDATABASE|$PGPASSWORD"');
  const { stdout } = Bun.spawnSync(["sh", "-c", `echo "it's" | "$@"`, "sh", ...command], { env });
  expect(stdout.toString()).toBe("ann $(id)|ann $(id)|it's\n");
});
