/** The simulation in `lib/agent/ownership` checks the rules. This story checks that the agent is wired to them. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import type { OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const LIMIT_MS = 5 * MINUTE;
const NOTES = `import { readdirSync, writeFileSync } from "node:fs";
export function add(name: string): string[] { writeFileSync(name, ""); return readdirSync("."); }
export const fence = (): number => Number(process.env.CELL_FENCE);`;

let cluster: TestCluster;
let owner: ClusterNode;
let others: ClusterNode[];
const answered: string[] = [];

async function deploy(node: ClusterNode, settings: string): Promise<void> {
  node.write("notes/notes.ts", NOTES);
  node.write("notes/cell.toml", `[cell.data]\n${settings}`);
  await node.ok(["deploy", "notes", "--yes"]);
}

/** Waits for the service, adds a note, and expects all that were answered. */
async function addAndCheck(node: ClusterNode, name: string): Promise<void> {
  await until(async () => (await node.cell(["call", "notes", "add", name])).exit === 0, name, 2 * MINUTE);
  answered.push(name);
  expect(await node.call<string[]>("notes", "add", name)).toEqual(expect.arrayContaining(answered));
}

async function untilInSync(): Promise<void> {
  let copies: OwnedDataStatus["copies"] = [];
  const isInSync = async (): Promise<boolean> => {
    ({ copies } = await cluster.nodes[0]!.json<OwnedDataStatus>(["data", "notes", "--json"]));
    return copies.map(({ state }) => state).join() === "owner,in sync,in sync";
  };
  await until(isInSync, () => `three copies: ${JSON.stringify(copies)}`, 2 * MINUTE);
  owner = cluster.node(copies[0]!.node);
  others = cluster.nodes.filter((node) => node !== owner);
}

describe.skipIf(process.platform !== "linux")("a service with manual failover", () => {
  beforeAll(async () => {
    cluster = await TestCluster.start({ ann: {}, bob: {}, cid: {} });
    await untilNodeSpecsKnown(cluster.nodes);
    await deploy(cluster.nodes[0]!, 'failover = "manual"\nmin_copies = 1');
    await untilInSync();
    const voters = async (): Promise<number> =>
      (await owner.cell(["consensus", "members"])).stdout.split("\n").filter((line) => /voter|leader/.test(line))
        .length;
    await until(async () => await voters() >= 3, "three members of the store", 2 * MINUTE);
  }, LIMIT_MS);
  afterAll(() => cluster[Symbol.asyncDispose](), LIMIT_MS);

  test("writes and boots without the majority, and health says which writes are only there", async () => {
    await Promise.all(others.map((node) => node.kill()));
    await addAndCheck(owner, "alone");
    await owner.kill();
    await owner.up();
    await addAndCheck(owner, "rebooted");
    const { stdout, stderr } = await owner.cell(["health"]);
    expect(stdout + stderr).toMatch(new RegExp(`Writes answered since \\S+ may exist only on ${owner.name}`));
  }, LIMIT_MS);

  test("moves with those writes, and gets a higher fence", async () => {
    await Promise.all(others.map((node) => node.up()));
    await cluster.untilAgreed();
    await untilInSync();
    const fence = await owner.call<number>("notes", "fence");
    await owner.ok(["move", "notes", owner.name, others[0]!.name]);
    await addAndCheck(owner, "moved");
    expect(await owner.call<number>("notes", "fence")).toBeGreaterThan(fence);
  }, LIMIT_MS);

  test("a takeover warns of the writes of an owner that was shut down", async () => {
    await untilInSync();
    await owner.ok(["down"]);
    const hasLeft = async (): Promise<boolean> => (await others[0]!.ok(["members"])).stdout.includes("left");
    await until(hasLeft, "the owner to leave");
    const { stderr } = await others[0]!.cell(["data", "takeover", "notes"]);
    expect(stderr).toContain(`Writes that are only on ${owner.name} will be lost`);
    await owner.up();
    await cluster.untilAgreed();
    await untilInSync();
  }, LIMIT_MS);

  test("fails over again after a release without the key", async () => {
    await deploy(owner, "");
    await untilInSync();
    await owner.kill();
    await addAndCheck(others[0]!, "replaced");
  }, LIMIT_MS);
});
