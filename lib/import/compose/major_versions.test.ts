import { expect, test } from "bun:test";
import { assertMajorVersion, withMajorVersion } from "./major_versions.ts";

test.each([
  ["postgres", "postgres:18"],
  ["postgres:alpine", "postgres:18-alpine"],
  ["docker.io/library/mysql:latest", "docker.io/library/mysql:9"],
  ["mariadb:lts", "mariadb:11.8"],
  ["rabbitmq:management", "rabbitmq:4-management"],
  ["postgres:16-alpine", undefined],
  [`postgres@sha256:${"0".repeat(64)}`, undefined],
  ["bitnami/redis", undefined],
  ["localhost:5000/mysql", undefined],
  ["nginx", undefined],
])("%s becomes %p", (image, pinned) => {
  expect(withMajorVersion(image, [])).toBe(pinned);
});

test("PostgreSQL gets the last version that takes a volume at its old path", () => {
  expect(withMajorVersion("postgres", ["/var/lib/postgresql/data"])).toBe("postgres:17");
});

test("a Dockerfile that starts from a database has to name its major version", () => {
  const check = (base: string) => () =>
    assertMajorVersion(`FROM postgres AS tools\nFROM ${base}`, undefined, ["/data"]);
  for (const base of ["tools", "mysql:latest"]) expect(check(base)).toThrow(/Write FROM \w+:\d/);
  for (const base of ["postgres:16", "node", "scratch", "$UNKNOWN"]) expect(check(base)).not.toThrow();
});
