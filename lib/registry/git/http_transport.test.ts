import { afterAll, afterEach, beforeEach, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { MIB } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { gitCredentials } from "./git_credentials.ts";
import { HttpTransport } from "./http_transport.ts";
import { GitServer } from "./testing/mod.ts";

const [server, other] = [new GitServer(), new GitServer()];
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

function advertise(address = url, isAnonymous = false): Promise<Uint8Array> {
  return new HttpTransport(address, isAnonymous, signal).advertise("git-upload-pack");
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
  await expect(gitCredentials(new URL("http://git.invalid/a"), signal)).rejects.toThrow("Use https");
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
  ["a web page", () => new Response("<html>", { headers: { "content-type": "text/html" } }), "it is no git server"],
  ["a redirect to a login page", () => Response.redirect(`${url}/login`), "which is not followed"],
  ["redirects without end", (request) => Response.redirect(request.url), "HTTP 302"],
  ["too large an answer", () => new Response(Buffer.alloc(65 * MIB), LIST), "over the limit of 64 MiB"],
])("%s is a clear error", async (_, answer, message) => {
  server.interfere = answer;
  await expect(advertise()).rejects.toThrow(message);
});
