import { afterAll, afterEach, beforeEach, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { MIB } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { gitCredentials } from "./git_credentials.ts";
import { RETRIES_MAX } from "./git_limits.ts";
import { HttpTransport } from "./http_transport.ts";
import { retryAfterMs } from "./retry_after.ts";
import { GitServer } from "./testing/mod.ts";

const server = new GitServer();
const other = new GitServer();
const { url } = server.create("a.git");
const config = join(server.folder, "gitconfig");
const VARIABLES = { GIT_CONFIG_GLOBAL: config, GIT_CONFIG_NOSYSTEM: "1", GIT_ASKPASS: "false", CELL_GIT_TOKEN: "" };
const before = { ...process.env };
const { signal } = new AbortController();

beforeEach(() => {
  Object.assign(process.env, VARIABLES);
  writeFileSync(config, "");
});
afterEach(() => {
  for (const name of Object.keys(VARIABLES)) {
    if (before[name] === undefined) delete process.env[name];
    else process.env[name] = before[name];
  }
});
afterAll(() => Promise.all([server, other].map((one) => one[Symbol.asyncDispose]())));

function advertise(address = url, isAnonymous = false, user = ""): Promise<Uint8Array> {
  return new HttpTransport({ url: address, user }, isAnonymous, signal).advertise("git-upload-pack");
}

/** Makes a server demand `USER:PASSWORD`; returns the pairs that it is sent. */
function demand(guarded: GitServer, pair: string): string[] {
  const sent: string[] = [];
  guarded.interfere = (request, serve) => {
    sent.push(atob(request.headers.get("authorization")?.slice("Basic ".length) ?? ""));
    return sent.at(-1) === pair ? serve() : new Response("", { status: 401 });
  };
  return sent;
}

test("CELL_GIT_TOKEN is sent once the server asks, and wins over git's helper", async () => {
  writeFileSync(config, '[credential]\nhelper = "!echo username=me; echo password=stored; true"\n');
  demand(server, "me:stored");
  await advertise();
  process.env["CELL_GIT_TOKEN"] = "token\n";
  const sent = demand(server, "x-access-token:token");
  await advertise();
  expect(sent).toEqual(["", "x-access-token:token"]);
  process.env["CELL_GIT_TOKEN"] = "me:wrong";
  expect(await rejection(advertise())).toMatchObject({ code: "UNAUTHENTICATED", message: "it refuses CELL_GIT_TOKEN" });
});

test("without a token the error says how to give one", async () => {
  demand(server, "me:secret");
  expect((await rejection(advertise())).message).toContain("Set CELL_GIT_TOKEN");
});

test("no token goes to an untrusted address, over a redirect to another server, or in plain text", async () => {
  process.env["CELL_GIT_TOKEN"] = "token";
  const sent = demand(other, "x-access-token:token");
  const moved = other.create("b.git").url;
  await expect(advertise(moved, true)).rejects.toThrow("only an address that you named");
  server.interfere = (request) =>
    request.headers.has("authorization")
      ? Response.redirect(request.url.replace(url, moved))
      : new Response("", { status: 401 });
  await expect(advertise()).rejects.toThrow("only an address that you named");
  expect(sent).toEqual(["", ""]);
  await expect(gitCredentials(new URL("http://git.invalid/a"), "", signal)).rejects.toThrow("Use https");
});

test("a repository that has moved is followed", async () => {
  const old = url.replace("a.git", "old.git");
  server.interfere = (request, serve) =>
    request.url.startsWith(old) ? Response.redirect(request.url.replace(old, url), 301) : serve();
  expect(Buffer.from(await advertise(old)).toString()).toContain("# service=git-upload-pack");
});

const LIST = { headers: { "content-type": "application/x-git-upload-pack-advertisement" } };

test.each<[string, (request: Request) => Response, string]>([
  ["no repository", () => new Response("", { status: 404 }), "no such repository"],
  ["a web page", () => new Response("<html>", { headers: { "content-type": "text/html" } }), "it is not a git server"],
  ["a redirect to a login page", () => Response.redirect(`${url}/login`), "which is not followed"],
  ["redirects without end", (request) => Response.redirect(request.url), "HTTP 302"],
  ["too large an answer", () => new Response(Buffer.alloc(65 * MIB), LIST), "over the limit of 64 MiB"],
])("%s is a clear error", async (_, answer, message) => {
  server.interfere = answer;
  await expect(advertise()).rejects.toThrow(message);
});

test("the user of the address chooses the helper's account, and goes with a token", async () => {
  const store = join(server.folder, "credentials");
  const { host } = new URL(url);
  writeFileSync(store, `http://private:other@${host}\nhttp://me%40acme:secret@${host}\n`);
  writeFileSync(config, `[credential]\nhelper = store --file ${store}\n`);
  demand(server, "me@acme:secret");
  await advertise(url, false, "me@acme");
  process.env["CELL_GIT_TOKEN"] = "token";
  demand(server, "deploy:token");
  await advertise(url, false, "deploy");
});

const TEXT = { "content-type": "text/plain; charset=utf-8" };

test.each([401, 403, 404, 413, 500])(
  "the reason of HTTP %d is one line without controls and passwords",
  async (status) => {
    process.env["CELL_GIT_TOKEN"] = "me:s3cret";
    server.interfere = ({ headers }) => {
      const sent = headers.get("authorization");
      const text = `\x1b[31mNö\x1b[0m\r\n\x1b]0;s3cret\x07 ${sent} https://a:b@example.org\n`;
      return sent === null ? new Response("", { status: 401 }) : new Response(text, { status, headers: TEXT });
    };
    expect((await rejection(advertise())).message).toEndWith(
      ". The server says: Nö \\u001b]0;(hidden)\\u0007 Basic (hidden) https://(hidden)@example.org",
    );
  },
);

test("a long reason is cut, and a web page is not shown", async () => {
  server.interfere = () => new Response("x".repeat(MIB), { status: 403, headers: TEXT });
  expect((await rejection(advertise())).message).toMatch(/says: x{500}\.\.\.$/);
  server.interfere = () => new Response("<html>", { status: 403, headers: { "content-type": "text/html" } });
  expect((await rejection(advertise())).message).toEndWith("(HTTP 403)");
});

test.each([
  [429, "7", 7000],
  [503, "Thu, 01 Jan 2026 00:00:09 GMT", 9000],
  [403, "Wed, 31 Dec 2025 00:00:00 GMT", 0],
  [429, "-1", undefined],
  [429, "soon", undefined],
  [429, "1.5", 1500],
  [200, "7", undefined],
])("HTTP %d with Retry-After: %s asks for %p ms", (status, text, waitMs) => {
  expect(retryAfterMs(status, { "retry-after": text, date: "Thu, 01 Jan 2026 00:00:00 GMT" })).toBe(waitMs);
});

function busy(seconds: number): Response {
  return new Response("Slow down.", { status: 429, headers: { ...TEXT, "retry-after": String(seconds) } });
}

test("a request is repeated once the time of Retry-After is over", async () => {
  let openMs: number | undefined;
  server.interfere = (_, serve) => {
    if (openMs !== undefined) return performance.now() < openMs ? new Response("", { status: 400 }) : serve();
    openMs = performance.now() + 990;
    return busy(1);
  };
  await advertise(server.create("busy.git").url);
});

test("retries end, and a wait above the limit fails at once, also for the next job", async () => {
  const limited = server.create("limited.git").url;
  let requests = 0;
  server.interfere = () => (requests++, busy(0));
  await expect(advertise(limited)).rejects.toThrow("still busy after 5 retries");
  server.interfere = () => (requests++, busy(3600));
  for (const _ of [1, 2]) await expect(advertise(limited)).rejects.toThrow(/try again in 3\d{3} s: .*Slow down/);
  expect(requests).toBe(RETRIES_MAX + 2);
});
