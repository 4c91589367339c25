import { expect, setDefaultTimeout, test } from "bun:test";
import { existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import type { KeptService, KeyHolder } from "../../../lib/service/agent_api/mod.ts";
import { issuerOf, loadIdentity } from "../../../lib/net/identity/mod.ts";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { advice, recipe, type } from "../../recipes/manual.ts";
import { chosenNodes, untilNodeSpecsKnown } from "./hello_fixture.ts";

setDefaultTimeout(600_000);

const HELLO = "export function greet(name: string): string {\n  return `Hello, ${name}!`;\n}\n";

const DIARY = `import { appendFileSync, readFileSync } from "node:fs";
export function add(text: string): string {
  appendFileSync("diary", text);
  return readFileSync("diary", "utf8");
}
`;

const SCRIPT = `
import { connect } from ${JSON.stringify(join(import.meta.dir, "../../../sdk/portable/mod.ts"))};
console.log(await (await connect(process.argv[2])).call("greet", ["x"]));
`;

/** What the manual says to do when this has happened. */
function remedy(event: string): string[] {
  return advice("cluster/membership", "Authorities", `| ${event}`);
}

async function holdersAt(node: ClusterNode): Promise<string[]> {
  return (await node.ask<KeyHolder[]>("holders")).map(({ name }) => name.replace(/-[0-9a-f]{8}$/, ""));
}

/** The id of the key that has signed a node's certificate. */
function rootOf(node: ClusterNode): string {
  return issuerOf(loadIdentity(join(node.home, "keys"))!.node.certificate);
}

/** Calls `service` from a new process over each transport; a fallback must not hide that one of them fails. */
async function expectAnswers(from: ClusterNode, service: string): Promise<void> {
  await until(async () => (await from.discover(service)).length > 0, `${from.name} to know ${service}`);
  for (const transport of ["quic", "tls"]) {
    const { stdout } = await from.ok(["call", service, "greet", "name=x"], { env: { CELL_TRANSPORT: transport } });
    expect(stdout).toBe('"Hello, x!"\n');
  }
}

/** Calls `service` as a program in Node does: with the module of the npm package, through a bridge. */
async function expectBridged(from: ClusterNode, service: string): Promise<void> {
  const script = from.write("call.ts", SCRIPT);
  const { stdout } = await from.ok([script, service], { command: [process.execPath] });
  expect(stdout).toBe("Hello, x!\n");
}

async function expectRefusal(node: ClusterNode, args: string[], exit: number, words: string): Promise<void> {
  expect(await node.cell(args), args.join(" ")).toMatchObject({
    exit,
    stdout: "",
    stderr: expect.stringContaining(words),
  });
}

test.concurrent("a promoted node goes on for a lost founder, and outvotes a stolen one with a recovery key", async () => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {}, cid: {} });
  await using later = TestCluster.ofHomes({ dan: {} });
  const [ann, bob, cid, dan] = [...cluster.nodes, ...later.nodes] as [
    ClusterNode,
    ClusterNode,
    ClusterNode,
    ClusterNode,
  ];
  await dan.up();
  await Promise.all([cid.deploy("older", HELLO), dan.deploy("newer", HELLO)]);
  const { stdout: workers } = await cid.ok(["ps", "--json"]);

  expect((await cid.ok(["members", "promote", "bob"])).stderr).toContain("bob is an authority, promoted by ann");
  expect((await bob.ok(["members", "promote", "bob"])).stderr).toContain("bob is an authority already");
  expect((await cid.ok(["members"])).stdout).toMatch(/^ann \+ .*\nbob \+ .*\ncid \* {2}/m);
  const key = join(bob.folder, "key.txt");
  await ann.ok(["members", "recovery", key]);
  expect(statSync(key).mode & 0o777).toBe(0o600);
  await expectRefusal(ann, ["members", "recovery", key], 1, "exists");
  await expectRefusal(ann, ["members", "promote", "bbo"], 3, "bob");
  await expectRefusal(ann, ["members", "demote", "cid"], 1, "node cid is not an authority");
  for (const node of [bob, cid]) {
    await until(async () => (await holdersAt(node)).join() === "ann,bob,recovery", "all holders to be known");
  }

  await ann.kill();
  const made = await cid.ok(["token", "create", "--uses", "2"]);
  expect(made.stderr).toContain("node bob created the token");
  await dan.ok(["join", made.stdout.trim()]);
  await cluster.untilAgreed([bob, cid, dan]);
  // The worker on cid has listened since before the promotion.
  await Promise.all([expectAnswers(dan, "older"), expectAnswers(cid, "newer")]);
  await expectBridged(cid, "newer");
  const [token] = await cid.json<{ id: string; holder: string; usesLeft: number }[]>(["token", "ls", "--json"]);
  expect(token).toMatchObject({ holder: "bob", usesLeft: 1 });
  await type(dan, advice("reference/security", "With a token", "until it expires").slice(0, 1), {
    " ID": ` ${token!.id}`,
  });
  expect(await bob.ask("tokens")).toEqual([]);

  await ann.up();
  await cluster.untilAgreed([ann, bob, cid, dan]);
  await expectRefusal(bob, ["members", "remove", "ann"], 1, "it takes 2 votes of the 3 authorities, and has 1 (bob)");
  const removal = ["members", "remove", "ann", "--recovery", "-"];
  await bob.ok(removal, { stdin: readFileSync(key, "utf8").toLowerCase() });
  for (const node of [bob, cid, dan]) await cluster.untilSeen(node, "ann", "gone");
  const [{ key: bobs }] = await bob.ask<[KeyHolder]>("holders");
  await until(() => rootOf(cid) === bobs && rootOf(bob) === bobs, "the members of ann to be certified anew");
  await Promise.all([expectAnswers(dan, "older"), expectAnswers(cid, "newer")]);
  await expectBridged(dan, "older");
  const pids = (listing: string) => (JSON.parse(listing) as { pid: number }[]).map(({ pid }) => pid);
  expect(pids((await cid.ok(["ps", "--json"])).stdout)).toEqual(pids(workers));

  await type(dan, recipe("cluster/membership", "Leaving, and removing a node").slice(-1), { board: "cid" });
  await cluster.untilSeen(bob, "cid", "gone");
  await bob.kill();
  await expectRefusal(dan, ["token", "create"], 1, "cell members promote NODE --recovery FILE");
  await type(dan, remedy("all authorities but the recovery key are gone"), { NODE: "dan", "key.txt": key });
  expect((await dan.ok(["token", "create"])).stdout).toStartWith("cell-");
});

test.concurrent("survivors without a holder found a new cluster, and their services go on", async () => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {}, cid: {} });
  const [ann, bob, cid] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
  await bob.deploy("hello", HELLO);
  await expectAnswers(cid, "hello");
  await untilNodeSpecsKnown(cluster.nodes);
  await bob.deploy("diary", DIARY, ["--keep", "1"]);
  await bob.cell(["move", "diary", chosenNodes(await bob.ask("kept", "diary"))[0]!, "cid"]);
  await cid.call("diary", "add", "first");
  await until(async () => (await bob.ask<KeptService>("kept", "diary")).waitsFor === "cid", "the files on cid");
  const { cluster: before } = await bob.cluster();
  await ann.kill();
  await expectRefusal(bob, ["token", "create"], 1, "this node is not an authority");
  const [leave, create, enter] = remedy("no authority is left") as [string, string, string];
  await Promise.all([type(bob, [leave]), type(cid, [leave])]);
  const made = await type(bob, [create]);
  expect(made.stderr).toContain("has founded cluster");
  expect(made.stderr).toContain("cell restart diary");
  expect((await bob.cell(["call", "diary", "add", "hidden"])).stderr).toContain("diary is stopped");
  await type(cid, [enter], { TOKEN: made.stdout.trim() });
  await cluster.untilAgreed([bob, cid]);
  expect((await cid.cluster()).cluster).not.toBe(before);
  expect(existsSync(join(bob.home, `keys/identity-${before}.pem`))).toBe(true);
  await expectAnswers(cid, "hello");
  await until(async () => (await bob.ask<KeptService>("kept", "diary")).waitsFor === "cid", "the files on cid");
  await bob.ok(["restart", "diary"]);
  expect(await bob.call<string>("diary", "add", "second")).toBe("firstsecond");
});

test.concurrent("a lost recovery key, a dead holder and a dead founder are shut out", async () => {
  await using cluster = await TestCluster.start({ pi: {}, vps: {}, board: {} });
  const [pi, vps, board] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
  const untilHolders = (names: string) =>
    until(async () => (await holdersAt(board)).sort().join() === names, `the holders to be ${names}`);
  await type(pi, recipe("cluster/membership", "Authorities"));
  const lost = (await pi.ask<KeyHolder[]>("holders")).find(({ name }) => name.startsWith("recovery"))!.name;
  await type(pi, ["rm key.txt", ...remedy("the recovery key was lost or seen")], { "recovery-a53f2d5c": lost });
  await pi.ok(["members", "promote", "board"]);

  await vps.kill();
  await type(pi, remedy("a promoted node was lost or stolen"));
  await untilHolders("board,pi,recovery");
  // The removal spreads by gossip, so it may arrive after the new list of authorities.
  await cluster.untilSeen(board, "vps", "gone");
  await pi.kill();
  await type(board, remedy("the founder was lost or stolen"), { "key.txt": join(pi.folder, "key.txt") });
  await untilHolders("board,recovery");
  expect((await board.members()).map(({ name }) => name)).toEqual(["board"]);
});
