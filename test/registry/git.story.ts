import { afterAll, afterEach, describe, expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { rejection } from "../../lib/base/testing/mod.ts";
import { ANONYMOUS_JOBS_MAX } from "../../lib/registry/git/git_limits.ts";
import { parseGitAddress, RemoteGitRepository } from "../../lib/registry/git/mod.ts";
import { git, GitServer } from "../../lib/registry/git/testing/mod.ts";

const MAIN = "refs/heads/main";
const server = new GitServer();
let made = 0;
afterAll(() => server[Symbol.asyncDispose]());
afterEach(() => void (server.interfere = (_, serve) => serve()));

function create(way: "url" | "path" = "url") {
  const place = server.create(`${made++}.git`);
  return { ...place, repository: new RemoteGitRepository(parseGitAddress(place[way])) };
}

function write(repository: RemoteGitRepository, path: string, text: string) {
  return repository.change(MAIN, path, async () => ({ content: Buffer.from(text), message: `Write ${path}` }));
}

function texts(files: ReadonlyMap<string, Uint8Array> | undefined): Record<string, string> {
  return Object.fromEntries([...files!].map(([path, bytes]) => [path, Buffer.from(bytes).toString()]));
}

describe.each(["url", "path"] as const)("by its %s", (way) => {
  test("a branch gets one file after the other, and a push that comes between them wins", async () => {
    const { repository, path } = create(way);
    expect(await repository.read(MAIN, [""])).toBeUndefined();
    expect(await write(repository, "a/b/one", "1")).toBe("pushed");
    const late = await repository.change(MAIN, "a/b/one", async (found) => {
      expect(Buffer.from(found!).toString()).toBe("1");
      await write(repository, "a/two", "2");
      return { content: Buffer.from("late"), message: "Late" };
    });
    expect(late).toBe("lost");
    git(path, "gc", "--quiet");
    expect(texts(await repository.read(MAIN, ["a/b", "a/two", "none"]))).toEqual({ "a/b/one": "1", "a/two": "2" });
    expect(git(path, "log", "--format=%s", "main")).toBe("Write a/two\nWrite a/b/one");
    git(path, "fsck", "--strict");
  });

  test("a snapshot is one commit without a parent, in git's order of names", async () => {
    const { repository, path } = create(way);
    const content = { "a.b": "", "a/b": "x", "\u{1F600}": "astral", "\uFF21": "wide" };
    const files = new Map(Object.entries(content).map(([name, text]) => [name, Buffer.from(text)]));
    expect(await repository.snapshot("refs/cell/x/1", files, "One")).toBe("pushed");
    expect(await repository.snapshot("refs/cell/x/1", files, "One")).toBe("unchanged");
    expect(texts(await repository.read("refs/cell/x/1", [""]))).toEqual(content);
    expect(git(path, "rev-list", "--count", "refs/cell/x/1")).toBe("1");
    git(path, "fsck", "--strict");
  });
});

test("a push that arrives just before ours wins, too", async () => {
  const { repository, path } = create();
  server.interfere = async (request, serve) => {
    if (request.url.endsWith("/git-receive-pack")) {
      await write(new RemoteGitRepository(parseGitAddress(path)), "a", "first");
    }
    return serve();
  };
  expect(await write(repository, "a", "second")).toBe("lost");
  expect(git(path, "show", "main:a")).toBe("first");
});

test("a hook that refuses a push is quoted", async () => {
  const { repository, path } = create();
  mkdirSync(join(path, "hooks"));
  writeFileSync(join(path, "hooks/pre-receive"), "#!/bin/sh\necho main is protected >&2\nexit 1\n", { mode: 0o755 });
  const { code, message } = await rejection(write(repository, "a", "1"));
  expect([code, message]).toEqual(["PERMISSION_DENIED", expect.stringMatching(/hook declined.*main is protected/)]);
});

test("a stranger's address waits while the most such reads run, and the user's own does not", async () => {
  const silent = create();
  const waiting = create();
  const own = create();
  const abort = new AbortController();
  const full = Promise.withResolvers<void>();
  const asked: string[] = [];
  server.interfere = (request, serve) => {
    if (request.url.startsWith(own.url)) return serve();
    if (asked.push(request.url) === ANONYMOUS_JOBS_MAX) full.resolve();
    return new Promise(() => {});
  };
  const reads = Promise.allSettled(
    [...Array(ANONYMOUS_JOBS_MAX).fill(silent.url), waiting.url].map((url) =>
      new RemoteGitRepository(parseGitAddress(url), { isAnonymous: true }).readFirst([MAIN], [""], abort.signal)
    ),
  );
  await full.promise;
  await own.repository.read(MAIN, [""]);
  abort.abort();
  await reads;
  expect(asked.filter((url) => url.startsWith(waiting.url))).toEqual([]);
});

test("a read ends with its signal, while the server is silent", async () => {
  const abort = new AbortController();
  server.interfere = () => new Promise(() => abort.abort(new Error("enough")));
  await expect(create().repository.readFirst([MAIN], [""], abort.signal)).rejects.toThrow("enough");
});

test("a hook's message loses its control characters and the password", async () => {
  const { repository, path } = create();
  mkdirSync(join(path, "hooks"));
  writeFileSync(join(path, "hooks/pre-receive"), "#!/bin/sh\nprintf 's3cret \\007no' >&2\nexit 1\n", { mode: 0o755 });
  server.interfere = (request, serve) =>
    request.headers.has("authorization") ? serve() : new Response("", { status: 401 });
  process.env["CELL_GIT_TOKEN"] = "s3cret";
  const { message } = await rejection(write(repository, "a", "1")).finally(() => delete process.env["CELL_GIT_TOKEN"]);
  expect(message).toEndWith("hook declined. (hidden) \\u0007no");
});
