/** A service with `[cell.data]` and its store, in a cluster that grows. Each test goes on where the one before has ended. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import type { KeptService } from "../../lib/service/agent_api/mod.ts";
import type { MemberStatus } from "../../lib/store/client/mod.ts";
import { chosenNodes, failuresDuring, untilKept, untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const SOURCE = `import { readFileSync, writeFileSync } from "node:fs";
export function write(word: string): void {
  writeFileSync("word", word);
}
export function greet(): string {
  return readFileSync("word", "utf8");
}
`;
const story = test.skipIf(process.platform !== "linux");

let cluster: TestCluster;
let ann: ClusterNode, bob: ClusterNode, cid: ClusterNode, dan: ClusterNode;

beforeAll(async () => {
  cluster = TestCluster.ofHomes({ ann: {}, bob: {}, cid: {}, dan: {} });
  [ann, bob, cid, dan] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode, ClusterNode];
  await ann.up();
  await admit(bob, ann);
  for (const folder of ["bare", "copied", "plain"]) bob.write(`${folder}/hello.ts`, SOURCE);
  bob.write("copied/cell.toml", "[cell.data]\n");
  bob.write("plain/cell.toml", "[cell]\n");
});

afterAll(() => cluster?.[Symbol.asyncDispose]());

async function admit(node: ClusterNode, authority: ClusterNode): Promise<void> {
  await node.up();
  await node.join(await authority.token(1));
  await untilNodeSpecsKnown([bob, node, authority]);
}

async function storeNodes(): Promise<string> {
  const members = await bob.call<MemberStatus[]>("consensus", "members").catch(() => []);
  return members.map(({ node, role }) => role === "learner" ? role : node ?? "lost").sort().join();
}

const owner = async () => chosenNodes(await bob.ask<KeptService>("kept", "hello")).join();
const said = async (...args: string[]) => (await bob.ok(args)).stderr;

async function refusal(...args: string[]): Promise<string> {
  const { exit, stderr } = await bob.cell(args);
  expect(exit).not.toBe(0);
  return stderr;
}

async function untilCopiesOn(names: string): Promise<void> {
  const namesOf = ({ copies = [] }: KeptService) =>
    copies.filter((one) => one.isCurrent).map(({ node }) => node).join();
  await untilKept(bob, (kept) => namesOf(kept) === names, `copies on ${names}`);
}

story("a deploy that asks for anything but exactly-one is refused, and founds no store", async () => {
  for (const options of [["--keep", "1"], ["--on", "ann"], ["--spread", "node", "--replicas", "2"]]) {
    expect(await refusal("deploy", "copied/hello.ts", ...options)).toContain("[cell.data] has one instance");
  }
  await said("deploy", "copied/hello.ts", "--dry-run");
  expect(await bob.discover("consensus")).toEqual([]);
});

story("the table protects files where they are, and any node founds the store, which goes to the owner", async () => {
  await said("deploy", "bare/hello.ts");
  await said("call", "hello", "write", "word=first");
  const text = await said("deploy", "copied/hello.ts");
  for (const part of ["the store is founded", "only 2 nodes fit", "two nodes cannot fail over"]) {
    expect(text).toContain(part);
  }
  // The deploy waits only 30 s for the store to move, which a busy machine may exceed.
  await until(async () => await storeNodes() === "bob", "the store to move to the owner");
  expect([await owner(), await bob.call("hello", "greet")]).toEqual(["bob", "first"]);
  expect(await refusal("deploy", "bare/hello.ts")).toContain("this source has no cell.toml");
  expect(await refusal("leave")).toContain("cell drain bob");
});

story("a drain on two nodes takes the data and the store along, and says that writes need both", async () => {
  await untilCopiesOn("ann,bob");
  const drain = async () => expect(await said("drain", "bob")).toContain("its writes stop");
  expect(await failuresDuring(bob, drain)).toEqual([]);
  expect([await owner(), await storeNodes()]).toEqual(["ann", "ann"]);
  await said("drain", "bob", "--undo");
});

story("a third node gets a member, and a move and another --where take the data along", async () => {
  await admit(cid, ann);
  await until(async () => await storeNodes() === "ann,bob,cid", "three members");
  const failures = await failuresDuring(bob, async () => {
    await said("move", "hello", "ann", "cid");
    expect(await owner()).toBe("cid");
    await said("deploy", "copied/hello.ts", "--where", "node!=cid");
    expect(await owner()).not.toBe("cid");
  });
  expect(failures).toEqual([]);
});

story("a fresh node takes the place of the founder", async () => {
  if (await owner() === "ann") await said("move", "hello", "ann", "bob");
  for (const name of ["bob", "cid"]) await ann.ok(["members", "promote", name]);
  await ann.ok(["down"]);
  // The removal of an authority takes two votes.
  await cid.cell(["members", "remove", "ann"]);
  await said("members", "remove", "ann");
  await admit(dan, bob);
  await until(async () => await storeNodes() === "bob,cid,dan", "a member on dan");
  await untilCopiesOn("bob,dan");
});

story("a deploy asks before it drops the table, and a rollback keeps it", async () => {
  await expect(said("deploy", "plain/hello.ts")).rejects.toThrow("NO LONGER COPIED");
  await said("deploy", "plain/hello.ts", "--yes");
  await said("call", "hello", "write", "word=second");
  await said("rollback", "hello");
  const text = await said("rollback", "hello");
  for (const part of ["keeps its present [cell.data]", "not rewound"]) expect(text).toContain(part);
  expect(await bob.call<string>("hello", "greet")).toBe("second");
  await untilCopiesOn("bob,dan");
});
