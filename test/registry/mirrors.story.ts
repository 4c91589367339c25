/** Which mirrors get a release, what they get with it, and in which ref. */
import { afterAll, afterEach, expect, test } from "bun:test";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseGitAddress, RemoteGitRepository } from "../../lib/registry/git/mod.ts";
import { git, GitServer } from "../../lib/registry/git/testing/mod.ts";
import { authorPath } from "../../lib/registry/mod.ts";
import { AuthorMachine, type Published, releasesIn } from "./author_machine.ts";

const server = new GitServer();
afterAll(() => server[Symbol.asyncDispose]());
afterEach(() => takeDown());

/** Makes these mirrors fail, and all others work. */
function takeDown(...urls: string[]): void {
  server.interfere = (request, serve) =>
    urls.some((url) => request.url.startsWith(url)) ? new Response("", { status: 503 }) : serve();
}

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
  const mirror = url.replace("//", "//deploy@");
  const options = { env: { CELL_GIT_TOKEN: "token" } };
  server.interfere = (request, serve) =>
    request.headers.get("authorization") === `Basic ${btoa("deploy:token")}`
      ? serve()
      : new Response("", { status: 401 });
  const ledger = await alice.publish(alice.service("ledger", 1), [mirror], options);
  alice.write(
    "exchange/cell.toml",
    `[cell]\nledger = { authority = "${ledger.authority}", mirrors = ["${mirror}"] }\n`,
  );
  await alice.publish(alice.service("exchange", 2), [mirror], options);
  const exchange = await alice.publish("exchange", [], options);
  expect(exchange.mirrors).toEqual([mirror]);
  expect(refsIn(path)).toEqual(refsOf(ledger, exchange));
  expect(git(path, "show", `main:${authorPath(ledger.authority)}`)).toContain(`"mirrors":["${url}"]`);
  expect(exchange.install).toContain(` --mirror ${url} && `);
  expect((await alice.cell(["registry", "publish", "exchange"], options)).stderr).toContain(
    `\n  ${exchange.install}\n`,
  );
});

test.each(["open", "secret"])("a mirror gets only the services that were published to it, %s first", async (first) => {
  await using alice = new AuthorMachine();
  const mirrors = Object.fromEntries(
    ["open", "secret"].map((name) => [name, server.create(`${first}-${name}.git`).path]),
  );
  const second = first === "open" ? "secret" : "open";
  const releases = { [first]: [await alice.publish(alice.service(first, 1), [mirrors[first]!])] };
  const { stdout, stderr } = await alice.cell([
    ...AuthorMachine.words(alice.service(second, 2), [mirrors[second]!]),
    "--json",
  ]);
  releases[second] = [JSON.parse(stdout)];
  expect(stderr).toContain(
    `mirror ${mirrors[second]} does not have ${first}. To add a service with its source: ` +
      `cell registry publish FOLDER --mirror ${mirrors[second]}\n`,
  );
  releases["secret"]!.push(await alice.publish(alice.service("secret", 3)));
  expect(releases["secret"]![1]!.mirrors).toEqual([mirrors["secret"]!]);
  expect((await alice.publish(alice.service("third", 4))).mirrors).toEqual([]);
  expect(await alice.cell(["registry", "alive"])).toMatchObject({ exit: 0 });
  for (const [name, mirror] of Object.entries(mirrors)) {
    expect(refsIn(mirror)).toEqual(refsOf(...releases[name]!));
    expect(releasesIn(mirror, releases[name]![0]!.authority)).toEqual([
      `${first} 1`,
      `${second} 1`,
      "secret 2",
      "third 1",
    ]);
  }
});

test("a machine without notes takes a signed source as proof that a mirror has a service", async () => {
  await using alice = new AuthorMachine();
  const open = server.create("proof-open.git");
  const closed = server.create("proof-closed.git");
  const exchange = await alice.publish(alice.service("exchange", 1), [open.url]);
  const secret = await alice.publish(alice.service("secret", 2), [closed.url]);
  const { authority } = secret;
  const noteOnly = (...mirrors: string[]) =>
    writeFileSync(join(alice.home, "keys/registry-author.json"), JSON.stringify({ authority, mirrors }));
  git(open.path, "update-ref", `refs/cell/source/${secret.package}`, `refs/cell/source/${exchange.package}`);
  const before = refsIn(open.path);
  const publish = () => alice.cell(AuthorMachine.words(alice.service("secret", 3), []));
  noteOnly(open.url);
  expect(await publish()).toMatchObject({ exit: 0, stdout: expect.stringContaining("pushed to 0 mirrors") });
  noteOnly(open.url, closed.url);
  takeDown(closed.url);
  expect(await publish()).toMatchObject({ exit: 0, stderr: expect.stringContaining("name it with --mirror") });
  takeDown();
  expect(await alice.publish("secret")).toMatchObject({ release: 2, mirrors: [closed.url] });
  expect(refsIn(open.path)).toEqual(before);
});

test("every push of a history brings the missing packages of a mirror's services, from this machine or another mirror", async () => {
  await using alice = new AuthorMachine();
  const first = server.create("first.git");
  const second = server.create("second.git");
  const releases = [
    await alice.publish(alice.service("exchange", 1)),
    await alice.publish(alice.service("exchange", 2), [first.url]),
    await alice.publish(alice.service("exchange", 3), [second.url]),
  ];
  for (const { path } of [first, second]) expect(refsIn(path)).toEqual(refsOf(...releases));
  takeDown(second.url);
  for (const price of [4, 5]) {
    const { exit, stdout } = await alice.cell([...AuthorMachine.words(alice.service("exchange", price), []), "--json"]);
    expect(exit).toBe(1);
    releases.push(JSON.parse(stdout));
  }
  takeDown();
  await using twin = alice.twin();
  expect(await twin.cell(["registry", "withdraw", "exchange", "4"])).toMatchObject({ exit: 0 });
  expect(refsIn(second.path)).toEqual(refsOf(...releases.toSpliced(3, 1)));
  expect(await releaseForUser(second.url, releases[0]!.authority)).toBe(5);
});

test("only a publish of the same service completes a first push that failed", async () => {
  await using alice = new AuthorMachine();
  const open = server.create("late-open.git");
  const copy = server.create("late-copy.git");
  const closed = server.create("late-closed.git");
  const fails = async (service: string, ...mirrors: string[]) =>
    expect((await alice.cell(AuthorMachine.words(service, mirrors))).stderr).toContain("HTTP 503");
  takeDown(copy.url);
  await fails(alice.service("exchange", 1), open.url, copy.url);
  takeDown();
  await alice.cell(["registry", "alive"]);
  expect(refsIn(copy.path, "refs/")).toEqual([]);
  await alice.publish("exchange", [open.url, copy.url]);
  expect((await alice.publish(alice.service("exchange", 2))).mirrors).toEqual([copy.url, open.url]);
  takeDown(open.url, closed.url);
  await fails(alice.service("secret", 3), open.url);
  await fails("secret", closed.url);
  takeDown();
  expect(refsOf(await alice.publish("secret"))).toEqual(refsIn(closed.path));
  for (const { path } of [open, copy]) expect(refsIn(path)).toHaveLength(4);
});

test("a refused publish and --no-mirror leave a source off the mirror, and the commands say what it gets", async () => {
  await using alice = new AuthorMachine();
  const open = server.create("kept-open.git");
  const other = server.create("kept-other.git");
  const run = (...words: string[]) => alice.cell(["registry", ...words]);
  const first = await alice.publish(alice.service("exchange", 1), [open.url]);
  expect(await run("publish", alice.service("secret", 2), "--no-mirror")).toMatchObject({ exit: 0 });
  expect(releasesIn(open.path, first.authority)).toEqual(["exchange 1"]);
  expect(await run("publish", "secret", "--no-mirror", "--mirror", open.url)).toMatchObject({ exit: 2 });
  takeDown(open.url);
  expect(await run("publish", "secret", "--mirror", open.url)).toMatchObject({ exit: 3 });
  takeDown();
  expect((await run("alive", "--mirror", other.url)).stderr).toContain(`${other.url} does not have exchange, secret.`);
  expect(await run("publish", alice.service("exchange", 3), "--no-mirror"))
    .toMatchObject({ exit: 1, stderr: expect.stringContaining(`every release of it goes to ${open.url},`) });
  expect(refsIn(open.path)).toEqual(refsOf(first));
  expect((await run("publish", "exchange", "--mirror", other.url)).stderr).toContain(
    `mirror ${open.url} got the source of exchange too`,
  );
  expect(refsIn(open.path)).toEqual(refsIn(other.path));
  expect(refsIn(open.path)).toHaveLength(4);
});

test("a release that an earlier version has kept off a mirror stays off it", async () => {
  await using alice = new AuthorMachine();
  const open = server.create("earlier-open.git");
  const closed = server.create("earlier-closed.git");
  const first = await alice.publish(alice.service("exchange", 1), [open.url]);
  const withoutNotes = JSON.stringify({ authority: first.authority, mirrors: [open.url] });
  writeFileSync(join(alice.home, "keys/registry-author.json"), withoutNotes);
  await alice.publish(alice.service("exchange", 2), [closed.url]);
  expect(await alice.cell(["registry", "alive"])).toMatchObject({ exit: 0 });
  expect(refsIn(open.path)).toEqual(refsOf(first));
});

test("a mirror that refuses a package gets no history, and a package that nobody has is a warning", async () => {
  await using alice = new AuthorMachine();
  const { path, url } = server.create("refusing.git");
  const { authority, package: sha256 } = await alice.publish(alice.service("exchange", 1));
  server.interfere = async (request, serve) =>
    (await request.clone().text()).includes(" refs/cell/package/") ? new Response("", { status: 413 }) : serve();
  expect((await alice.cell(AuthorMachine.words("exchange", [url]))).stderr).toContain("HTTP 413");
  expect(refsIn(path, "refs/heads/")).toEqual([]);
  takeDown();
  rmSync(join(alice.home, "packages", sha256), { recursive: true });
  expect(await alice.cell(AuthorMachine.words(alice.service("exchange", 2), [url]))).toMatchObject({
    exit: 0,
    stderr: expect.stringContaining("lacks the package of exchange 1"),
  });
  expect(releasesIn(path, authority)).toEqual(["exchange 1", "exchange 2"]);
});

test("a branch with only an empty commit belongs to a project", async () => {
  await using alice = new AuthorMachine();
  const { path } = server.create("begun.git");
  const commit = git(path, "commit-tree", "-m", "Begin", git(path, "hash-object", "-wt", "tree", "/dev/null"));
  git(path, "update-ref", "refs/heads/main", commit);
  await alice.publish(alice.service("exchange", 1), [path]);
  expect(git(path, "rev-parse", "main")).toBe(commit);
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
