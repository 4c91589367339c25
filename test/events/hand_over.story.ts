/** The events of a node that goes away. One cluster plays all tests in turn. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import type { DeadLetter } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, shareFolder, TestCluster, until } from "../harness/mod.ts";

const TEST_MS = 240_000;
/** More than one page. */
const MANY = 1050;
const KEYS = 20;
const LEDGER = `import { appendFileSync } from "node:fs";
import { CellError, method } from "cell";
export const book = method({ on: "paid", shardBy: "key" }, ({ n }: { key: number; n: number }) => {
  if (!process.env.BOOK) throw new CellError("FAILED_PRECONDITION", "the book is closed");
  appendFileSync(process.env.BOOK, n + "\\n");
});`;

let cluster: TestCluster;
let home: ClusterNode;
let far: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ home: {}, far: {} });
  [home, far] = cluster.nodes as [ClusterNode, ClusterNode];
  await home.deploy("ledger", LEDGER);
  await until(async () => (await far.ok(["events"])).stdout.includes("ledger.book"), "far to know the handler");
}, TEST_MS);

afterAll(() => cluster[Symbol.asyncDispose](), TEST_MS);

const range = (first: number, count: number): number[] => Array.from({ length: count }, (_, index) => first + index);
const byKey = (numbers: number[]): object => Object.groupBy(numbers, (n) => n % KEYS);
const deadLetters = (): Promise<DeadLetter[]> => home.json(["events", "dead", "--json"]);

async function publish(numbers: number[]): Promise<void> {
  const source = `import { event } from "cell";
const paid = event("paid");
await Promise.all([${numbers}].map((n) => paid({ key: n % ${KEYS}, n })));`;
  await far.ok(["run", far.write("pay.ts", source)]);
}

test("all dead letters of another node are listed, and each is retried once", async () => {
  const untilDead = () => until(async () => (await deadLetters()).length === MANY, "all letters");
  await publish(range(0, MANY));
  await untilDead();
  expect(await home.json(["events", "retry", "--all", "--json"])).toEqual([{ handler: "ledger.book", retried: MANY }]);
  await untilDead();
  // The first letter dies last, and must still be the first of its key.
  await home.ok(["events", "retry", (await deadLetters())[0]!.id]);
  await untilDead();
  expect((await home.cell(["events", "retry", "--all", "ledger.bok"])).stderr).toContain("ledger.book");
}, TEST_MS);

test("a drain fails and counts the events while no node can take them", async () => {
  expect((await home.ok(["drain", "home"])).stderr).toContain("home is the only authority");
  await until(
    async () => (await far.ask<{ nodes: { isDrained: boolean }[] }>("fleet")).nodes.some((node) => node.isDrained),
    "far to hear of the drain",
  );
  const stderr = expect.stringContaining(`far keeps the only copy of ${MANY} dead letters`);
  expect(await far.cell(["drain", "far"])).toMatchObject({ exit: 1, stderr });
  expect(await far.cell(["drain", "far", "--leave-data"])).toMatchObject({ exit: 0, stderr });
  for (const name of ["far", "home"]) await far.ok(["drain", name, "--undo"]);
  await until(
    async () => !(await far.ask<{ nodes: { isDrained: boolean }[] }>("fleet")).nodes.some((node) => node.isDrained),
    "far to hear of its end",
  );
}, TEST_MS);

test("a drain moves waiting, delayed and dead events, with their order and their time", async () => {
  await home.ok(["stop", "ledger"]);
  await publish(range(MANY, MANY));
  await far.ok(["publish", "paid", "key:=0", "n:=-1", "--after", "5h"]);
  const delayed = async () => (await home.ok(["events", "delayed", "--json"])).stdout;
  const before = await delayed();
  expect((await home.ok(["drain", "far"])).stderr)
    .toContain(`far has handed ${MANY} waiting events, 1 delayed event and ${MANY} dead letters to home`);
  expect((await far.ok(["down"])).stderr).not.toContain("only copy");
  expect(await delayed()).toBe(before.replace('"far"', '"home"'));
  const book = home.write("shared/book.txt", "");
  shareFolder(home);
  const booked = () => readFileSync(book, "utf8").split("\n").slice(0, -1).map(Number);
  await home.deploy("ledger", LEDGER, ["--env", `BOOK=${book}`, "--yes"]);
  expect((await home.cell(["events", "retry", "--all", "ledger.book"])).stderr).toContain(`${MANY} events go again`);
  await until(() => booked().length >= 2 * MANY, "all events");
  expect(byKey(booked())).toEqual(byKey([...range(MANY, MANY), ...range(0, MANY)]));
}, TEST_MS);

test("a drained node hands its events over when its agent starts", async () => {
  await far.up();
  await cluster.untilAgreed();
  await far.ok(["publish", "paid", "key:=0", "n:=-2", "--after", "5h"]);
  await far.ok(["down"]);
  await far.up();
  await until(async () => (await home.ask<{ delayed: number }>("eventTotals")).delayed === 2, "the event to move");
  await until(async () => (await far.ask<{ delayed: number }>("eventTotals")).delayed === 0, "far to delete its copy");
  // This waits for the end of the hand-over.
  await far.ok(["drain", "far"]);
  await far.ok(["drain", "far", "--undo"]);
}, TEST_MS);

test("leave moves the events but for those of the node's own handlers, which down and remove count", async () => {
  await cluster.untilAgreed();
  await home.ok(["stop", "ledger"]);
  await far.deploy("diary", LEDGER);
  await far.ok(["stop", "diary"]);
  await publish(range(0, 3));
  const staying = "keeps the only copy of 3 waiting events";
  expect((await far.ok(["leave"])).stderr).toMatch(new RegExp(`handed 3 waiting events to home[^]*${staying}`));
  expect((await far.ok(["down"])).stderr).toContain(staying);
  expect((await home.ok(["members", "remove", "far"])).stderr).toContain(staying);
  expect((await home.ok(["events"])).stdout).toMatch(/ledger.book +waiting 3 /);
}, TEST_MS);
