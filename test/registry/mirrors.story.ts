/** Which mirrors get a release, what they get with it, and in which ref. */
import { afterAll, afterEach, expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { parseGitAddress, RemoteGitRepository } from "../../lib/registry/git/mod.ts";
import { git, GitServer } from "../../lib/registry/git/testing/mod.ts";
import { authorPath } from "../../lib/registry/mod.ts";
import { AuthorMachine, type Published, releasesIn } from "./author_machine.ts";

const server = new GitServer();
afterAll(() => server[Symbol.asyncDispose]());
afterEach(() => void (server.interfere = (_, serve) => serve()));

function refsIn(repository: string, prefix = "refs/cell/"): string[] {
  return git(repository, "for-each-ref", "--format=%(refname)", prefix).split("\n").filter((ref) => ref !== "");
}

function refsOf(...releases: Published[]): string[] {
  return releases.flatMap((one) => [`refs/cell/package/${one.package}`, `refs/cell/source/${one.package}`]).sort();
}

/** The newest release of `exchange`, as a new user of the mirror verifies it. */
async function releaseForUser(mirror: string, authority: string): Promise<number> {
  await using user = new AuthorMachine();
  await user.cell(["registry", "trust", "alice", authority, "--mirror", mirror]);
  const { exit, stdout, stderr } = await user.cell(["registry", "verify", "exchange", "--json"]);
  expect(exit, stderr).toBe(0);
  return JSON.parse(stdout).release;
}

test("publish remembers a mirror with its user, and shows that user to nobody else", async () => {
  await using alice = new AuthorMachine();
  const { path, url } = server.create("remembered.git");
  const [mirror, options] = [url.replace("//", "//deploy@"), { env: { CELL_GIT_TOKEN: "token" } }];
  server.interfere = (request, serve) =>
    request.headers.get("authorization") === `Basic ${btoa("deploy:token")}`
      ? serve()
      : new Response("", { status: 401 });
  const ledger = await alice.publish(alice.service("ledger", 1), [mirror], options);
  alice.write(
    "exchange/cell.toml",
    `[cell]\nledger = { authority = "${ledger.authority}", mirrors = ["${mirror}"] }\n`,
  );
  const exchange = await alice.publish(alice.service("exchange", 2), [], options);
  expect(exchange.mirrors).toEqual([mirror]);
  expect(refsIn(path)).toEqual(refsOf(ledger, exchange));
  expect(git(path, "show", `main:${authorPath(ledger.authority)}`)).toContain(`"mirrors":["${url}"]`);
  expect(exchange.install).toContain(` --mirror ${url} && `);
  expect((await alice.cell(["registry", "publish", "exchange"], options)).stderr).toContain(
    `\n  ${exchange.install}\n`,
  );
});

test("every push of a history brings the packages that the mirror lacks, from this machine or another mirror", async () => {
  await using alice = new AuthorMachine();
  const [first, second, third] = ["first", "second", "third"].map((name) => server.create(`${name}.git`).path);
  const releases = [
    await alice.publish(alice.service("ledger", 1)),
    await alice.publish(alice.service("exchange", 2), [first!]),
    await alice.publish(alice.service("exchange", 3), [second!]),
  ];
  for (const mirror of [first!, second!]) expect(refsIn(mirror)).toEqual(refsOf(...releases));
  await using twin = alice.twin();
  expect(await twin.cell(["registry", "withdraw", "exchange", "1", "--mirror", third!])).toMatchObject({ exit: 0 });
  expect(refsIn(third!)).toEqual(refsOf(releases[0]!, releases[2]!));
  expect(await releaseForUser(third!, releases[0]!.authority)).toBe(2);
});

test("a mirror that refuses a package gets no history, and a package that nobody has is a warning", async () => {
  await using alice = new AuthorMachine();
  const { path, url } = server.create("refusing.git");
  const { authority, package: sha256 } = await alice.publish(alice.service("exchange", 1));
  server.interfere = async (request, serve) =>
    (await request.clone().text()).includes(" refs/cell/package/") ? new Response("", { status: 413 }) : serve();
  expect((await alice.cell(["registry", "alive", "--mirror", url])).stderr).toContain("HTTP 413");
  expect(refsIn(path, "refs/heads/")).toEqual([]);
  rmSync(join(alice.home, "packages", sha256), { recursive: true });
  expect(await alice.cell(["registry", "alive", "--mirror", url])).toMatchObject({
    exit: 0,
    stderr: expect.stringContaining("lacks the package of exchange 1"),
  });
  expect(releasesIn(path, authority)).toEqual(["exchange 1"]);
});

test("a service that was kept out of a mirror goes there only if the mirror is named for it", async () => {
  await using alice = new AuthorMachine();
  const [open, closed] = [server.create("open.git").path, server.create("closed.git").path];
  const first = await alice.publish(alice.service("exchange", 1), [open, closed]);
  for (const ref of refsOf(first)) git(open, "update-ref", "-d", ref);
  await alice.cell(["registry", "alive"]);
  const { stderr } = await alice.cell(AuthorMachine.words(alice.service("exchange", 2), []));
  expect(stderr).toContain(`mirror ${open} has no package of exchange`);
  expect(refsIn(open)).toEqual([]);
  expect(refsIn(closed)).toHaveLength(4);
  expect(refsOf(first, await alice.publish("exchange", [open]))).toEqual(refsIn(open));
});

test.each([
  ["its remote", "main", true, false],
  ["its remote with another branch", "master", true, false],
  ["its remote before the first push", "main", false, false],
  ["its work tree", "main", true, true],
])("a project publishes into %s, and its branch stays as it is", async (name, branch, isPushed, isInPlace) => {
  await using alice = new AuthorMachine();
  const { path } = server.create(`${name}.git`);
  const project = join(alice.folder, alice.service("exchange", 1));
  git(project, "init", "--quiet", `--initial-branch=${branch}`);
  git(project, "remote", "add", "origin", path);
  git(project, "add", ".");
  git(project, "commit", "--quiet", "--message=Begin");
  if (isPushed) git(project, "push", "--quiet", "origin", branch);
  const mirror = isInPlace ? project : path;
  const branches = () => git(mirror, "for-each-ref", "refs/heads/");
  const before = branches();
  await alice.publish("exchange", [mirror]);
  const { authority, install } = await alice.publish(alice.service("exchange", 2));
  expect(branches()).toBe(before);
  git(project, "commit", "--quiet", "--all", "--message=Change the price");
  git(project, "push", "--quiet", "origin", branch);
  expect(await releaseForUser(mirror, authority)).toBe(2);
  expect(install).toContain(isInPlace ? mirror : `'${mirror}'`);
});

test("a history that is on main stays there for earlier readers, beside a new author in the other ref", async () => {
  await using alice = new AuthorMachine();
  await using bob = new AuthorMachine();
  const { path, url } = server.create("shared.git");
  const { authority } = await alice.publish(alice.service("exchange", 1), [url]);
  const readme = async () => ({ content: Buffer.from("Hello"), message: "Describe" });
  await new RemoteGitRepository(parseGitAddress(path)).change("refs/heads/main", "README.md", readme);
  const other = await bob.publish(bob.service("exchange", 3), [url]);
  await alice.publish(alice.service("exchange", 2));
  expect(releasesIn(path, authority)).toEqual(["exchange 1", "exchange 2"]);
  expect(git(path, "ls-tree", "-r", "--name-only", "refs/cell/authors")).toBe(authorPath(other.authority));
  expect([await releaseForUser(url, authority), await releaseForUser(url, other.authority)]).toEqual([2, 1]);
});
