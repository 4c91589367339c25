import { afterAll, afterEach, expect, test } from "bun:test";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MIB } from "../../lib/base/mod.ts";
import { parseGitAddress, RemoteGitRepository } from "../../lib/registry/git/mod.ts";
import { git, GitServer } from "../../lib/registry/git/testing/mod.ts";
import { authorPath } from "../../lib/registry/mod.ts";
import { AuthorMachine, releasesIn } from "./author_machine.ts";

const server = new GitServer();
afterAll(() => server[Symbol.asyncDispose]());
afterEach(() => void (server.interfere = (_, serve) => serve()));

async function isPushOfMain(request: Request): Promise<boolean> {
  return request.url.endsWith("/git-receive-pack") && (await request.clone().text()).includes(" refs/heads/main\0");
}

/** Holds the pushes of `main` back until `count` have come, and lets them in one by one: all but the first lose. */
function collide(count: number): void {
  const { promise, resolve } = Promise.withResolvers<void>();
  let turn: Promise<unknown> = promise;
  server.interfere = async (request, serve) => {
    if (!await isPushOfMain(request)) return serve();
    if (--count === 0) resolve();
    return await (turn = turn.then(serve)) as Response;
  };
}

test("a release goes into a repository beside its branches, and an unchanged service makes no second one", async () => {
  await using alice = new AuthorMachine();
  const { path, url } = server.create("layout.git");
  await new RemoteGitRepository(parseGitAddress(path)).change(
    "refs/heads/main",
    "README.md",
    async () => ({ content: Buffer.from("Hello"), message: "Begin" }),
  );
  const { stdout, stderr } = await alice.cell(AuthorMachine.words(alice.service("exchange", 42), [url]));
  expect(stderr).toContain("cell registry key export FILE");
  const { authority, package: sha256, ...again } = await alice.publish("exchange", [path]);
  expect(stdout).toBe(`exchange 1: package ${sha256.slice(0, 8)}, signed by ${authority}, pushed to 1 mirror\n`);
  expect(again).toMatchObject({ release: 1, isNew: false, mirrors: [path], unconfirmed: [] });
  const filesOf = (ref: string) => git(path, "ls-tree", "-r", "--name-only", ref).split("\n");
  expect(filesOf("main")).toEqual(["README.md"]);
  expect(filesOf("refs/cell/authors")).toEqual([authorPath(authority)]);
  expect(filesOf(`refs/cell/package/${sha256}`)).toEqual(["manifest.json", "schema.json", "service.js"]);
  expect(filesOf(`refs/cell/source/${sha256}`)).toEqual(["files/index.ts", "source.json"]);
  expect(git(path, "rev-list", "--all", "--count")).toBe("4");
  git(path, "fsck", "--strict");
});

test("two authors and a second machine of one push at once, and nothing is lost or forked", async () => {
  await using alice = new AuthorMachine();
  await using bob = new AuthorMachine();
  const { path, url } = server.create("race.git");
  await alice.publish(alice.service("exchange", 0), [url]);
  await using twin = alice.twin();
  collide(3);
  const [first, second, other] = await Promise.all(
    [alice, twin, bob].map((machine, at) => machine.publish(machine.service("exchange", at + 1), [url])),
  );
  expect([first!.release, second!.release].sort()).toEqual([2, 3]);
  expect(releasesIn(path, first!.authority)).toEqual(["exchange 1", "exchange 2", "exchange 3"]);
  expect(releasesIn(path, other!.authority)).toEqual(["exchange 1"]);
  git(path, "fsck", "--strict");
  for (const machine of [alice, twin]) {
    expect(await machine.cell(["registry", "search", "exchange"])).toMatchObject({ exit: 0, stderr: "" });
  }
});

test("a publisher that loses five times gives up, and has signed nothing", async () => {
  await using alice = new AuthorMachine();
  const { path, url } = server.create("busy.git");
  const tree = git(path, "hash-object", "-wt", "tree", "/dev/null");
  let pushes = 0;
  server.interfere = async (request, serve) => {
    if (await isPushOfMain(request)) {
      git(path, "update-ref", "refs/heads/main", git(path, "commit-tree", "-m", `${++pushes}`, tree));
    }
    return serve();
  };
  const lost = await alice.cell(AuthorMachine.words(alice.service("exchange", 1), [url]));
  expect(lost).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining(`mirror ${url}: other pushes came first 5 times`),
  });
  expect(pushes).toBe(5);
  expect(await alice.publish(alice.service("exchange", 2), [path])).toMatchObject({ release: 1 });
});

test.each([
  ["before the mirror takes its line", false, false, ["exchange 1"]],
  ["after the mirror has taken its line", true, false, ["exchange 1", "exchange 2"]],
  ["at a mirror that is down afterwards", true, true, ["exchange 1", "exchange 2"]],
])("a publisher that is killed %s makes no fork", async (name, isTaken, isDown, releases) => {
  await using alice = new AuthorMachine();
  const [first, second] = ["a", "b"].map((letter) => server.create(`${letter}-${name.split(" ")[0]}.git`));
  const running = alice.start(AuthorMachine.words(alice.service("exchange", 1), [first!.url]));
  server.interfere = async (request, serve) => {
    if (!await isPushOfMain(request)) return serve();
    if (isTaken) await serve();
    await running.kill();
    return new Response();
  };
  await running.exited();
  git(first!.path, "fsck", "--strict");
  server.interfere = (_, serve) => isDown ? new Response("", { status: 503 }) : serve();
  const { authority } = await alice.publish(alice.service("exchange", 2), [second!.path]);
  await alice.publish("exchange", [first!.path]);
  expect([first, second].map((mirror) => releasesIn(mirror!.path, authority))).toEqual([releases, releases]);
});

test("a mirror that fails is named, the others get the release, and the same command completes it", async () => {
  await using alice = new AuthorMachine();
  const first = server.create("a-flaky.git");
  const second = server.create("b-good.git");
  // The first mirror takes the line, and its answer is lost.
  server.interfere = async (request, serve) => {
    const isLost = request.url.startsWith(first.url) && await isPushOfMain(request);
    return isLost ? serve().then(() => new Response("", { status: 502 })) : serve();
  };
  const partly = await alice.cell(AuthorMachine.words(alice.service("exchange", 1), [first.url, second.url]));
  expect(partly).toMatchObject({ exit: 1, stdout: expect.stringContaining("pushed to 1 mirror") });
  expect(partly.stderr).toContain(`mirror ${first.url}: the server answers with HTTP 502`);
  expect(await alice.publish("exchange", [first.url, second.url])).toMatchObject({
    release: 1,
    mirrors: [first.url, second.url],
  });
});

test("a damaged file of the author is replaced, and a fork is left alone", async () => {
  await using alice = new AuthorMachine();
  const damaged = server.create("damaged.git");
  const forked = server.create("forked.git");
  const { authority } = await alice.publish(alice.service("exchange", 1));
  await using twin = alice.twin();
  await twin.publish(twin.service("other", 1), [forked.path]);
  await new RemoteGitRepository(parseGitAddress(damaged.path)).change(
    "refs/heads/main",
    authorPath(authority),
    async () => ({ content: Buffer.from("x\n"), message: "Damage" }),
  );
  const repaired = await alice.cell(AuthorMachine.words(alice.service("exchange", 2), [damaged.path]));
  expect(repaired).toMatchObject({ exit: 0, stderr: expect.stringContaining("the file is replaced") });
  expect(releasesIn(damaged.path, authority)).toEqual(["exchange 1", "exchange 2"]);
  const refused = await alice.cell(AuthorMachine.words("exchange", [forked.path]));
  expect(refused).toMatchObject({ exit: 1, stderr: expect.stringContaining(`mirror ${forked.path}: it has a fork`) });
  expect(releasesIn(forked.path, authority)).toEqual(["exchange 1", "other 1"]);
});

test("a damaged file keeps the lines of another machine, and is left alone if they cannot be read", async () => {
  await using alice = new AuthorMachine();
  const { path } = server.create("salvage.git");
  const { authority } = await alice.publish(alice.service("exchange", 1), [path]);
  await using twin = alice.twin();
  expect(await alice.cell(["registry", "withdraw", "exchange", "1"])).toMatchObject({ exit: 0 });
  const file = () => git(path, "show", `main:${authorPath(authority)}`);
  const whole = file();
  const aliveAfter = async (text: string) => {
    const damage = async () => ({ content: Buffer.from(text), message: "Damage" });
    await new RemoteGitRepository(parseGitAddress(path)).change("refs/heads/main", authorPath(authority), damage);
    return await twin.cell(["registry", "alive", "--mirror", path]);
  };
  const later = whole.replace('"withdraw"', '"later"');
  expect(await aliveAfter(`${later}\n`)).toMatchObject({ exit: 1, stderr: expect.stringContaining("is not replaced") });
  expect(file()).toBe(later);
  expect(await aliveAfter(`${whole}\n\n`)).toMatchObject({ exit: 0, stderr: expect.stringContaining("is replaced") });
  expect(file()).toStartWith(`${whole}\n{"number":4`);
});

test("with a repository for each service, each has the whole history, and a record leads to the other", async () => {
  await using alice = new AuthorMachine();
  await using bob = new AuthorMachine();
  const ledger = server.create("ledger.git");
  const exchange = server.create("exchange.git");
  const { authority } = await alice.publish(alice.service("ledger", 1), [ledger.url]);
  const needing = (name: string, url: string) =>
    `[cell]\n${name} = { authority = "${authority}", mirrors = ["${url}"] }\n`;
  alice.write("exchange/cell.toml", needing("ledger", ledger.url));
  await alice.publish(alice.service("exchange", 2), [exchange.url]);
  expect(releasesIn(ledger.path, authority)).toEqual(["ledger 1", "exchange 1"]);
  bob.write("shop/cell.toml", needing("exchange", exchange.url));
  expect(await bob.cell(["check", `${bob.service("shop", 3)}/index.ts`])).toMatchObject({ exit: 0 });
  expect(readFileSync(join(bob.folder, "shop/cell.lock"), "utf8")).toContain("\nledger ");
});

test("a package above 32 MiB stays out of git, and this node keeps it", async () => {
  await using alice = new AuthorMachine();
  const { path } = server.create("large.git");
  alice.write(
    "large/index.ts",
    'import data from "./data.bin" with { type: "file" };\nexport const size = (): number => Bun.file(data).size;\n',
  );
  writeFileSync(join(alice.folder, "large/data.bin"), Buffer.alloc(32 * MIB));
  const { exit, stdout, stderr } = await alice.cell([...AuthorMachine.words("large", [path]), "--json"]);
  expect([exit, stderr]).toEqual([0, expect.stringContaining("git takes 32 MiB: it comes from peers only")]);
  expect(git(path, "for-each-ref", "--format=%(refname)")).toBe("refs/heads/main");
  expect(readFileSync(join(alice.home, "registry/offered", JSON.parse(stdout).package), "utf8")).toBe("pinned\n");
});

test("a wrong address is refused before any key is made, and a missing repository with the command that makes it", async () => {
  await using alice = new AuthorMachine();
  const wrong = await alice.cell(AuthorMachine.words(alice.service("exchange", 1), ["ftp://localhost/a"]));
  expect(wrong).toMatchObject({ exit: 1, stderr: expect.stringContaining("expected https, http, ssh or file") });
  expect(existsSync(alice.home)).toBe(false);
  const missing = await alice.cell(AuthorMachine.words("exchange", ["none.git"]));
  expect(missing).toMatchObject({ exit: 3, stderr: expect.stringContaining("git init --bare -b main") });
});
