/** The events that another node than the writer stores. Each test goes on from the one before. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { cpSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import type { ClusterBackupStatus, EventTotals } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { filesIn, KEY, restore, runStepsIfLost, untilBackedUp } from "./fixtures.ts";

/** More than one page. */
const WAITING = Array.from({ length: 1050 }, (_, index) => index);
const KEYS = 20;
const STORED: EventTotals = { waiting: WAITING.length, delayed: 1, dead: 1 };
const LEDGER = `import { CellError, method } from "cell";
const booked: number[] = [];
export const book = method({ on: "paid", shardBy: "key" }, ({ n }: { key: number; n: number }) => {
  if (n < 0) throw new CellError("FAILED_PRECONDITION", "it is negative");
  booked.push(n);
});
export function list(): number[] { return booked; }`;
const PAY = `import { event } from "cell";
const paid = event("paid");
await Promise.all([${WAITING}].map((n) => paid({ key: n % ${KEYS}, n })));`;

let cluster: TestCluster;
let ann: ClusterNode;
let bob: ClusterNode;
let place: string;

setDefaultTimeout(4 * MINUTE);

const totalsOf = (node: ClusterNode): Promise<EventTotals> => node.ask("eventTotals");
const downloadsOf = (node: ClusterNode): string[] => readdirSync(join(node.home, "events/restored"));
const byKey = (numbers: number[]): object => Object.groupBy(numbers, (n) => n % KEYS);

async function written(): Promise<NonNullable<ClusterBackupStatus["written"]>> {
  return (await ann.ask<ClusterBackupStatus>("clusterBackup")).written!;
}

function copyOfPlace(name: string): string {
  cpSync(place, join(ann.folder, name), { recursive: true });
  return join(ann.folder, name);
}

describe.skipIf(process.platform !== "linux")("the backup of another node's events", () => {
  beforeAll(async () => {
    cluster = TestCluster.ofHomes({ ann: {}, bob: {}, one: {}, two: {} });
    [ann, bob] = [cluster.node("ann"), cluster.node("bob")];
    place = join(ann.folder, "place");
    mkdirSync(place);
    await ann.up();
    await bob.ok(["join", await ann.token()]);
    await untilNodeSpecsKnown([ann, bob]);
    await ann.ok(["backup", "--to", place], { env: KEY });
    await ann.deploy("ledger", LEDGER, ["--on", "bob", "--observe", "0"]);
    await bob.ok(["publish", "paid", "key:=0", "n:=-1"]);
    await until(async () => (await totalsOf(bob)).dead === 1, "the dead letter");
    await ann.ok(["stop", "ledger"]);
    await bob.ok(["run", bob.write("pay.ts", PAY)]);
    await bob.ok(["publish", "paid", "key:=0", "n:=5000", "--after", "5h"]);
    await untilBackedUp(ann, []);
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  test("an idle node uploads nothing, and a lost one holds the time of completeness still", async () => {
    const segments = (): string[] =>
      [...filesIn(join(place, "data/nucleus")).keys()].filter((path) => /\/(?:segments|chunks)\//.test(path)).sort();
    const [before, laterMs] = [segments(), Date.now() + 20 * SECOND];
    await until(async () => Number((await written()).completeAt) > laterMs, "the time to advance", MINUTE);
    expect(segments()).toEqual(before);
    await bob.kill();
    const lostAtMs = Date.now();
    await until(async () => /event queue on bob: .* unknown/.test((await ann.ok(["status"])).stdout), "the status");
    expect(Number((await written()).completeAt)).toBeLessThan(lostAtMs);
    await ann.kill();
  });

  test("they become the restored node's when their node is removed", async () => {
    const node = cluster.node("one");
    const report = await restore(node, copyOfPlace("whole"));
    expect(await totalsOf(node)).toEqual({ waiting: 0, delayed: 0, dead: 0 });
    await node.ok(["restart", "nucleus"]);
    await runStepsIfLost(node, report);
    await until(() => downloadsOf(node).length === 0, "the adoption");
    expect(await totalsOf(node)).toEqual(STORED);
    await node.ok(["restart", "ledger"]);
    await until(async () => (await totalsOf(node)).waiting === 0, "the deliveries");
    expect(byKey(await node.call<number[]>("ledger", "list"))).toEqual(byKey(WAITING));
    expect(await totalsOf(node)).toEqual({ ...STORED, waiting: 0 });
    await untilBackedUp(node, []);
    await node.ok(["down"]);
  });

  test("without them, a drill fails, and a restore goes on and names them", async () => {
    const copy = copyOfPlace("without events");
    rmSync(join(copy, "data/nucleus"), { recursive: true });
    const failure = { exit: 1, stderr: expect.stringContaining("error: the events of bob") };
    const node = cluster.node("two");
    if (!lacksTools("bwrap")) {
      const env = { ...KEY, TMPDIR: node.folder };
      expect(await node.cell(["restore", copy, "--drill"], { env })).toMatchObject(failure);
    }
    expect(await node.cell(["restore", copy, "--yes"], { env: KEY })).toMatchObject(failure);
    await node.ok(["down"]);
  });

  test("a node that returns keeps them, and their download goes away", async () => {
    await restore(ann, place);
    expect(downloadsOf(ann)).toHaveLength(1);
    await bob.up();
    await until(() => downloadsOf(ann).length === 0, "the deletion");
    expect([await totalsOf(ann), await totalsOf(bob)]).toEqual([{ waiting: 0, delayed: 0, dead: 0 }, STORED]);
    await untilBackedUp(ann, []);
  });

  test("a node whose events are done may be off", async () => {
    await ann.ok(["restart", "ledger"]);
    for (const kind of ["dead", "delayed"]) {
      const [stored] = await bob.json<{ id: string }[]>(["events", kind, "--json"]);
      await bob.ok(["events", "drop", stored!.id]);
    }
    await until(async () => (await written()).data!.length === 0, "bob to need no backup", 2 * MINUTE);
    await bob.kill();
    await untilBackedUp(ann, []);
  });
});
