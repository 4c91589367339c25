/** What a member can do to a node that does not take it for a manager. A stolen node has these rights. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import type { DeadLetter } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

setDefaultTimeout(180_000);

/** A service that says where it runs, and takes each event or rejects each. */
function bank(where: string, rejects: boolean): string {
  return `import { CellError, method } from "cell";
const keys: string[] = [];
export const where = (): string => "${where}";
export const taken = (): string[] => keys;
export const take = method({ on: "paid" }, ({ key }: { key: string }) => {
  if (${rejects}) throw new CellError("NOT_FOUND", "no such account");
  keys.push(key);
});`;
}

let cluster: TestCluster;
let owner: ClusterNode;
let member: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ owner: { network: ["managers = []"] }, member: {} });
  owner = cluster.node("owner");
  member = cluster.node("member");
  await owner.deploy("bank", bank("owner", true), ["--on", "owner"]);
});
afterAll(() => cluster[Symbol.asyncDispose]());

test("a member reads the names, addresses and load of everything", async () => {
  const instance = await until(async () => (await member.discover("bank"))[0], "bank to be known");
  expect(instance).toMatchObject({ node: "owner", instance: "bank@1", load: expect.anything() });
  expect(instance.endpoints).not.toBeEmpty();
  const { address } = (await owner.members()).find(({ isSelf }) => isSelf)!;
  expect(await member.members()).toContainEqual(expect.objectContaining({ name: "owner", address }));
});

test("a member deploys only on nodes that take it for a manager", async () => {
  const source = "export const ping = (): number => 1;";
  await owner.deploy("guest", source, ["--on", "member"]);
  expect((await member.cell(["exec", "bank", "--on", "owner", "--", "true"])).stderr).toContain(
    "not among the managers",
  );
  const refused = await member.cell(["deploy", member.write("intruder.ts", source), "--on", "owner"]);
  expect(refused.stderr).toContain("not among the managers");
  expect((await owner.status()).services.map(({ name }) => name)).toEqual(["bank"]);
});

test("a member publishes to any handler, and does not read, retry or drop the dead letters of others", async () => {
  const lettersOf = (node: ClusterNode) =>
    until(async () => {
      const letters = await node.ask<DeadLetter[]>("deadLetters");
      return letters.find((letter) => letter.node === node.name);
    }, `a dead letter on ${node.name}`);
  await owner.ok(["publish", "paid", "key=private"]);
  const { id } = await lettersOf(owner);
  await member.ok(["publish", "paid", "key=forged"]);
  expect(await lettersOf(member)).toMatchObject({ code: "NOT_FOUND" });
  const { stdout } = await member.cell(["call", "nucleus", "deadLetters"]);
  expect(stdout).not.toContain(id);
  for (const method of ["retryEvent", "dropEvent"]) {
    expect((await member.cell(["call", "nucleus", method, id])).stderr, method).toContain("or refused");
  }
  expect(await lettersOf(owner)).toMatchObject({ id, attempts: 1 });
});

test("a member starts a service under the name of another node's, and gets its calls and its events", async () => {
  await member.deploy("bank", bank("member", false), ["--on", "member"]);
  await until(async () => (await owner.discover("bank")).length === 2, "both instances to be known");
  await owner.ok(["rm", "bank"]);
  expect(await owner.call<string>("bank", "where")).toBe("member");
  await owner.ok(["publish", "paid", "key=diverted"]);
  await until(async () => (await member.call<string[]>("bank", "taken")).includes("diverted"), "the event");
});
