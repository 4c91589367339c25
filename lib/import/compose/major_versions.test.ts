import { expect, test } from "bun:test";
import { withMajorVersion } from "./major_versions.ts";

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
