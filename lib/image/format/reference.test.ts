import { expect, test } from "bun:test";
import { thrownBy } from "../../base/testing/mod.ts";
import { parseImageReference } from "./reference.ts";

const DIGEST = `sha256:${"a".repeat(64)}`;

test.each([
  ["redis", { registry: "docker.io", repository: "library/redis", tag: "latest" }],
  ["index.docker.io/python:3.13-slim", { registry: "docker.io", repository: "library/python", tag: "3.13-slim" }],
  ["a__b/c--d:V_1", { registry: "docker.io", repository: "a__b/c--d", tag: "V_1" }],
  ["localhost/app", { registry: "localhost", repository: "app" }],
  ["[::1]:5000/a/b/c", { registry: "[::1]:5000", repository: "a/b/c", tag: "latest" }],
  [`ghcr.io/ann/app:1@${DIGEST}`, { registry: "ghcr.io", tag: "1", digest: DIGEST }],
  ["oci:./folder", { kind: "oci", path: "./folder" }],
  ["docker-archive:app.tar:app:1", { kind: "docker-archive", path: "app.tar", tag: "app:1" }],
])("%s is parsed", (text, expected) => {
  expect(parseImageReference(text)).toMatchObject(expected);
});

test("a malformed reference is refused, and a password in it is not repeated", () => {
  const malformed = [
    "",
    "App",
    "app:",
    "./app",
    "a/../b",
    "a@sha256:1",
    "oci:",
    "https://a.test/b",
    "a:99999/b",
    "a?b",
  ];
  for (const text of malformed) expect(thrownBy(() => parseImageReference(text)).code).toBe("INVALID_ARGUMENT");
  expect(thrownBy(() => parseImageReference("ann:secret@a.test/b")).message).not.toContain("secret");
});
