import { expect, test } from "bun:test";
import { parseGitAddress } from "./mod.ts";

test.each([
  ["github.com/acme/exchange", {
    kind: "http",
    url: "https://github.com/acme/exchange",
    text: "github.com/acme/exchange",
  }],
  [" Git.Example.org:8443/a.git/ ", { kind: "http", url: "https://git.example.org:8443/a.git" }],
  ["HTTPS://me@Example.org/A", { kind: "http", text: "https://me@example.org/A", url: "https://example.org/A" }],
  ["https://me%40acme.org@example.org/a", { user: "me@acme.org", url: "https://example.org/a" }],
  ["https://ghp_0123456789@example.org/a", { user: "", text: "https://example.org/a" }],
  ["https://x7Kq-2mV_9pL4nR8sT1w@example.org/a", { user: "", text: "https://example.org/a" }],
  ["https://first.last2024%40acme.org@example.org/a", { user: "first.last2024@acme.org" }],
  ["https://gitlab+deploy-token-1234@example.org/a", { user: "gitlab+deploy-token-1234" }],
  ["https://Alice.Smith-at-123456789012@example.org/a", { user: "Alice.Smith-at-123456789012" }],
  ["https://Build2Deploy-at-123456789012@example.org/a", { user: "Build2Deploy-at-123456789012" }],
  ["https://Alice2.Smith.Engineering@example.org/a", { user: "Alice2.Smith.Engineering" }],
  ["https://ContosoEngineering2024@example.org/a", { user: "ContosoEngineering2024" }],
  [`https://eyJ${"a".repeat(30)}.eyJ${"b".repeat(30)}.c@example.org/a`, { user: "", text: "https://example.org/a" }],
  ["ghp_xxx@example.org/acme/x", { kind: "http", user: "", text: "https://example.org/acme/x" }],
  ["ghp_xxx@example.org:8443/x", { kind: "http", user: "", text: "https://example.org:8443/x" }],
  ["deploy@example.org/acme/x", { kind: "http", user: "deploy", url: "https://example.org/acme/x" }],
  ["git@example.org:2024/x.git", { kind: "ssh", path: "2024/x.git" }],
  ["./me@example.org/x", { kind: "path", path: "/project/me@example.org/x" }],
  ["git@github.com:acme/exchange.git", { kind: "ssh", host: "git@github.com", port: "", path: "acme/exchange.git" }],
  ["pi:/srv/a b.git", { kind: "ssh", host: "pi", path: "/srv/a b.git" }],
  ["ssh://git@[::1]:2222/~/a%20b.git", { kind: "ssh", host: "git@::1", port: "2222", path: "~/a b.git" }],
  ["ssh://me%40acme.org@example.org:2022/a", { kind: "ssh", host: "me@acme.org@example.org", port: "2022" }],
  ["mirror.git", { kind: "path", text: "/project/mirror.git" }],
  ["old.git/", { kind: "path", text: "/project/old.git" }],
  ["../a.b/c:d", { kind: "path", path: "/a.b/c:d" }],
  ["file:///srv/a%20b.git", { kind: "path", path: "/srv/a b.git" }],
])("%s is understood, and its text means the same from another folder", (text, expected) => {
  const address = parseGitAddress(text, "/project");
  expect(address).toMatchObject(expected);
  expect(parseGitAddress(address.text, "/elsewhere")).toEqual(address);
});

test.each([
  ["", "expected 1 to 1024 characters"],
  ["a\nb", "on one line"],
  ["git://example.org/a", "expected https, http, ssh or file, found git"],
  ["https://example.org/a?x", "expected no ?"],
  ["https://", "it is not a URL"],
  ["https://me%0Ahost=other@example.org/a", "no control character in the user"],
  ["-oProxyCommand=x:a", "expected a host"],
  ["ssh://-x/a", "expected a host"],
  ["host:--help", "expected a path"],
  ["ssh://host/a%0Ab", "expected a path"],
])("%j is refused", (text, message) => {
  expect(() => parseGitAddress(text)).toThrow(message);
});

test.each(["https://me:secret/1@example.org/a", "https://me:secret#1@example.org/a"])("%s is not repeated", (text) => {
  expect(() => parseGitAddress(text)).toThrow('"https://...@example.org/a"');
});

test.each(["https://me:secret@example.org/a", "me:secret@example.org/a"])("%s is refused, and not repeated", (text) => {
  expect(() => parseGitAddress(text)).toThrow(/^(?!.*secret).*Set CELL_GIT_TOKEN/);
});
