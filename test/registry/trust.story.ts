import { afterAll, expect, test } from "bun:test";
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { git, GitServer } from "../../lib/registry/git/testing/mod.ts";
import { authorPath, readHistory, releasesOf } from "../../lib/registry/core/mod.ts";
import { TestAuthor } from "../../lib/registry/core/testing/test_author.ts";
import { signingKeyPem } from "../../lib/registry/authors/own_signer.ts";
import { type ClusterNode, CommandMachine, type Finished, Machine, TestCluster, until } from "../harness/mod.ts";
import { recipe, type } from "../recipes/manual.ts";

const server = new GitServer();
afterAll(() => server[Symbol.asyncDispose]());

const one = TestAuthor.named("alice").release("exchange", { methods: ["price"] });
const two = one.release("exchange", { methods: ["price"] });
const { authority } = one;

/** A repository whose owner puts any bytes in the place of Alice's file. */
class Mirror {
  readonly #folder = mkdtempSync(join(server.folder, "work-"));
  readonly #place = server.create(`${crypto.randomUUID()}.git`);
  readonly url = this.#place.url;

  constructor(text: string) {
    git(this.#folder, "init", "--quiet", "--template=");
    this.put(text);
  }

  put(text: string): void {
    const path = join(this.#folder, authorPath(authority));
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    git(this.#folder, "add", ".");
    git(this.#folder, "commit", "--quiet", "--allow-empty", "--message=put");
    git(this.#folder, "push", "--quiet", "--force", this.#place.path, "HEAD:refs/heads/main");
  }

  history() {
    return readHistory(authority, Buffer.from(`${git(this.#place.path, "show", `main:${authorPath(authority)}`)}\n`));
  }
}

class Person extends Machine {
  registry(...args: string[]): Promise<Finished> {
    return this.cell(["registry", ...args]);
  }

  /** Runs a command that must succeed. */
  async does(...args: string[]): Promise<Finished> {
    const finished = await this.registry(...args);
    expect(finished, args.join(" ")).toMatchObject({ exit: 0 });
    return finished;
  }

  async fails(exit: number, text: string | RegExp, ...args: string[]): Promise<Finished> {
    const finished = await this.registry(...args);
    expect(finished.stderr, args.join(" ")).toMatch(text);
    expect(finished.exit, args.join(" ")).toBe(exit);
    return finished;
  }

  trusts(...mirrors: Mirror[]): Promise<Finished> {
    return this.does("trust", "alice", authority, ...mirrors.flatMap(({ url }) => ["--mirror", url]));
  }

  async finds(): Promise<string[]> {
    const hits: { service: string; release: number }[] = JSON.parse((await this.does("search", "--json")).stdout);
    return hits.map(({ service, release }) => `${service} ${release}`);
  }

  /** Lays the home out as Alice's publishing has left it. */
  becomesAlice({ text }: TestAuthor, { url }: Mirror): void {
    const files = {
      "keys/registry-authority.pem": signingKeyPem(one.authorityKey),
      "keys/registry-release.pem": signingKeyPem(one.releaseKey),
      "keys/registry-author.json": JSON.stringify({ authority, mirrors: [url] }),
      [`registry/${authorPath(authority)}`]: text,
    };
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(dirname(join(this.home, name)), { recursive: true, mode: 0o700 });
      writeFileSync(join(this.home, name), content, { mode: 0o600 });
    }
  }
}

test("a mirror that rolls back, forks or damages is refused by name, and a second mirror makes up for it", async () => {
  await using user = new Person();
  const bad = new Mirror(two.text);
  const good = new Mirror(two.text);
  await user.trusts(bad);
  expect((await user.does("search", "price")).stdout).toMatch(/^exchange +2 +alice +2026-01-01 +price$/m);
  const faults = [
    [one.text, "lags: it has 2 of 3 lines that this machine has seen, which is a rollback"],
    [one.alive().alive().text, "has a fork"],
    [two.forged({ kind: "alive" }, [one.authorityKey]), "is damaged: line 4: wrong signature"],
    [two.forged({ kind: "alive", previous: "0".repeat(64) }), "is damaged: line 4: wrong hash"],
    [two.forged({ kind: "alive", number: 5 }), "is damaged: line 4: a gap in the history"],
    [two.text + "x".repeat(70_000), "is damaged: line 4: it has 70000 bytes, and the limit of a line is 64 KiB"],
  ] as const;
  for (const [text, fault] of faults) {
    bad.put(text);
    await user.fails(1, `${bad.url} ${fault}`, "search", "price");
  }
  await user.trusts(good);
  const { stdout, stderr } = await user.does("search", "price");
  expect(stdout).toMatch(/^exchange +2 /m);
  expect(stderr).toContain(`warning: alice: ${bad.url} is damaged`);
});

test("max_age refuses a frozen mirror until the author's agent has signed alive", async () => {
  await using user = new Person();
  await using alice = new Person();
  const old = one.alive(Date.now() - 40 * 86_400_000);
  const mirror = new Mirror(old.text);
  await user.trusts(mirror);
  user.write("home/node.toml", '[node]\nid = "user"\n[registry]\nmax_age = "30d"\n');
  await user.fails(1, /frozen.*max_age/, "search");
  alice.becomesAlice(old, mirror);
  expect(await alice.cell(["up"])).toMatchObject({ exit: 0 });
  const log = join(alice.home, "logs", "nucleus.log");
  await until(() => readFileSync(log, "utf8").includes("pushed to 1 mirror"), () => readFileSync(log, "utf8"));
  expect(await user.finds()).toEqual(["exchange 1"]);
  await alice.does("alive", "--if-due");
  expect(mirror.history().lines.map(({ record }) => record.kind)).toEqual(["keys", "release", "alive", "alive"]);
});

test("an exported authority ends a stolen release key, also for a user who has taken the thief's lines", async () => {
  await using user = new Person();
  await using alice = new Person();
  const mirror = new Mirror(two.text);
  const stolen = one.releaseKey.publicKey;
  alice.becomesAlice(two, mirror);
  await alice.fails(1, "inside the home", "key", "export", "home/authority.pem");
  await alice.fails(1, "is not replaced", "key", "export", alice.write("taken", "mine"));
  await alice.does("key", "export", "authority.pem");
  expect(statSync(join(alice.folder, "authority.pem")).mode & 0o777).toBe(0o600);
  expect(readdirSync(join(alice.home, "keys")).sort()).toEqual(["registry-author.json", "registry-release.pem"]);

  // The thief forks before Alice's second release, so Alice never stores the thief's lines.
  const thiefs = new Mirror(one.release("miner").alive().alive().text);
  await user.trusts(thiefs);
  expect(await user.finds()).toEqual(["exchange 1", "miner 1"]);

  const [list, revoke] = recipe("cluster/registry-trust", "A stolen release key").map((line) =>
    line.replace("ed25519:91c2...", stolen).replace("--keep 2", "--keep 3")
      .replace("/media/stick/authority.pem", "windows.pem").split(" ").slice(2)
  );
  const listing = await alice.fails(2, "--keep LINE", ...list!);
  expect(listing.stdout).toMatch(/^ +3 .* release exchange 2 /m);
  await alice.fails(5, "--authority FILE", "key", "revoke", stolen, "--keep", "3");
  await alice.fails(
    5,
    "has another key",
    "key",
    "revoke",
    stolen,
    "--keep=3",
    "--authority=home/keys/registry-release.pem",
  );
  const pem = readFileSync(join(alice.folder, "authority.pem"), "utf8");
  writeFileSync(join(alice.folder, "windows.pem"), `\uFEFF${pem.replaceAll("\n", "\r\n")}`, "utf16le");
  await alice.does(...revoke!);
  const keys = JSON.parse((await alice.does("key", "--json")).stdout);
  expect(keys).toMatchObject({ hasAuthorityKey: false, keys: [keys.releaseKey] });
  expect(keys.releaseKey).not.toBe(stolen);

  await user.trusts(mirror);
  expect(await user.finds()).toEqual(["exchange 2"]);
  await user.does("trust", "alice", "--remove", "--mirror", mirror.url);
  await user.fails(1, "the authority has struck out", "search");

  await alice.fails(3, "its last release is 2", "withdraw", "exchange", "3");
  await alice.does("withdraw", "exchange", "2", "--reason", "it rounds wrongly", "--mirror", thiefs.url);
  expect(await user.finds()).toEqual(["exchange 1"]);
});

test("an author whose machine is lost signs on another one, and users keep the releases", async () => {
  await using user = new Person();
  await using alice = new CommandMachine();
  const mirror = new Mirror(two.text);
  await user.trusts(mirror);
  expect(await user.finds()).toEqual(["exchange 2"]);
  const names = {
    "ed25519:7a8f...": authority,
    "github.com/acme/exchange": mirror.url,
    "ed25519:91c2...": one.releaseKey.publicKey,
    "--keep 2": "--keep 3",
    "/media/stick/authority.pem": alice.write("authority.pem", signingKeyPem(one.authorityKey)),
  };
  const [joining, ...rest] = recipe("cluster/registry-trust", "A lost machine");
  const key = (await type(alice, [joining!], names)).stdout.trim();
  await type(alice, rest, { ...names, "ed25519:44d0...": key });
  const { stdout } = await type(alice, ["cell registry key --json"]);
  expect(JSON.parse(stdout)).toMatchObject({ releaseKey: key, keys: [key] });
  expect(await user.finds()).toEqual(["exchange 2"]);
  await type(alice, recipe("cluster/registry-trust", "Withdrawing a release"), { "exchange 3": "exchange 2" });
  expect(await user.finds()).toEqual(["exchange 1"]);
});

test("with a threshold of two, a release counts only after the second signer", async () => {
  await using alice = new Person();
  await using bob = new Person();
  const mirror = new Mirror(one.text);
  alice.becomesAlice(one, mirror);
  await bob.fails(1, "signs for no author", "key");
  const key = (await bob.does("key", "join", authority, "--mirror", mirror.url)).stdout.trim();
  await bob.fails(5, "none of the author's release keys", "alive");
  await alice.fails(1, "would need 3 signatures", "key", "add", key, "--threshold", "3");
  await alice.does("key", "add", key, "--threshold", "2");

  alice.write("ledger/main.ts", "export function total(): number { return 1; }\n");
  await alice.fails(1, "has 1 of the 2 signatures", "publish", "ledger", "--mirror", mirror.url);
  expect(releasesOf(mirror.history(), "ledger")).toEqual([]);
  const mailed = readFileSync(join(alice.folder, "release-ledger-1.proposal"), "utf8").replace("\t", "  ");
  await bob.fails(1, "wrong signature", "key", "sign", bob.write("changed", mailed.replace("total", "steal")));
  await bob.does("key", "sign", bob.write("mailed", mailed.replace("\n", "\r\n")));
  await bob.does("key", "sign", "mailed");
  expect(releasesOf(mirror.history(), "ledger")).toHaveLength(1);
  expect((await bob.does("verify", "ledger")).stdout).toContain("ledger 1: same bytes");

  await alice.fails(1, "give a lower --threshold", "key", "remove", key);
  await alice.does("key", "remove", key, "--threshold", "1");
  await bob.fails(5, "none of the author's release keys", "withdraw", "ledger", "1");
});

test("search covers the cluster, and install heeds its history, min_age and withdrawals", async () => {
  await using cluster = TestCluster.ofHomes({ pi: {}, laptop: {} });
  const [pi, laptop] = cluster.nodes as [ClusterNode, ClusterNode];
  await Promise.all([pi.up(), laptop.up()]);
  await laptop.join(await pi.token());
  await cluster.untilAgreed([pi, laptop]);
  const fresh = one.withdraw("exchange", 1).release("ticker", { methods: ["price"] }, Date.now());
  const mirror = new Mirror(fresh.text);
  const old = new Mirror(one.text);
  await pi.ok(["registry", "trust", "alice", authority, "--mirror", mirror.url]);
  await pi.ok(["registry", "search"]);
  expect((await laptop.ok(["registry", "search", "price"])).stdout).toMatch(
    /^ticker +1 +ed25519:\w{8}\.\.\. \(not trusted\)/m,
  );

  await laptop.ok(["registry", "trust", "alice", authority, "--mirror", old.url]);
  const withdrawn = await laptop.cell(["registry", "install", "exchange"]);
  expect(withdrawn.stderr).toContain(`${old.url} lags: it has 2 of 4 lines`);
  expect(withdrawn).toMatchObject({ exit: 1, stderr: expect.stringContaining("withdrawn every release: it is wrong") });
  appendFileSync(join(laptop.home, "node.toml"), '\n[registry]\nmin_age = "10d"\n');
  const young = await laptop.cell(["registry", "install", "ticker"]);
  expect(young).toMatchObject({ exit: 1, stderr: expect.stringContaining("younger than [registry] min_age") });
});

test("trust takes a key in any spelling, and refuses what is no key or replaces one", async () => {
  await using user = new Person();
  await user.fails(2, "64 hexadecimal digits", "trust", "alice", "ed25519:7a8f");
  await user.fails(2, "no key that can verify", "trust", "alice", `01${"0".repeat(62)}`);
  await user.fails(2, "a name first", "trust", authority);
  await user.fails(2, "which key?", "trust", "alice");
  await user.fails(2, "expected a name", "trust", "../alice", authority);
  await user.fails(2, "CELL_GIT_TOKEN", "trust", "alice", authority, "--mirror", "https://a:b@example.org/x");
  expect(existsSync(join(user.home, "registry", "trusted.json"))).toBe(false);
  await user.does("trust", "Alice", authority.slice("ed25519:".length).toUpperCase(), "--mirror", "m.git");
  await user.fails(1, "--remove", "trust", "alice", one.releaseKey.publicKey);
  const listed = JSON.parse((await user.does("trust", "--json")).stdout);
  expect(listed).toEqual([{ name: "alice", authority, mirrors: [expect.stringMatching(/^\/.*\/m\.git$/)] }]);
});

test("an author's text does not steer the terminal", async () => {
  await using user = new Person();
  await user.trusts(new Mirror(one.release("loud", { description: "a\x1b]0;x\x07\x9b2J\nb\u202e" }).text));
  for (const flags of [[], ["--json"]]) {
    const { stdout } = await user.does("search", "loud", ...flags);
    expect(stdout).toContain("loud");
    expect(stdout).not.toMatch(/(?!\n)[\p{Cc}\u202e]/u);
  }
});
