/** A single machine whose agent or store is away, which gets broken releases, and which a second node joins at last. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { LEASE_MS } from "../../lib/fleet/exactly_one/lease_renewer.ts";
import type { InstanceStatus, OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { BROKEN_AFTER_MS } from "../../lib/service/program/health_checks.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const LIMIT_MS = 4 * MINUTE;

const NOTES = `
import { Database } from "bun:sqlite";
import { writeFileSync } from "node:fs";
import { event } from "cell";
const noted = event<{ text: string }>("noted");
const db = new Database("notes.db");
db.run("PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS notes (text)");
export async function add(text: string): Promise<number> {
  db.run("INSERT INTO notes VALUES (?)", [text]);
  writeFileSync(text, "x");
  await noted({ text });
  return process.pid;
}
export function list(): string[] { return db.query("SELECT text FROM notes").values().flat() as string[]; }
const readyAtMs = performance.now() + Number(process.env.FAILS_MS ?? 0);
Bun.serve({
  hostname: "127.0.0.1",
  port: Number(process.env.PORT),
  fetch: () => new Response("", { status: performance.now() < readyAtMs ? 500 : 200 }),
});
`;
const BILLING = `
import { method } from "cell";
const texts: string[] = [];
export const onNoted = method({ on: "noted" }, (event: { text: string }): void => void texts.push(event.text));
export function heard(): string[] { return texts; }
export async function pidAfter(ms: number): Promise<number> { await Bun.sleep(ms); return process.pid; }
export function fence(): number { return Number(process.env.CELL_FENCE); }
`;

let cluster: TestCluster;
let ann: ClusterNode;
let bob: ClusterNode;
const written: string[] = [];

function configure(cellKeys = ""): void {
  const data = `[cell.data]\ncopies = 2\nbackup = "${ann.folder}/usb"`;
  ann.write("notes/cell.toml", `[cell]\nentry = "notes.ts"\n${cellKeys}\n[cell.http]\n${data}`);
}

/** Writes a note after `afterMs`, and returns the pids of both services. */
async function visit(afterMs = 0): Promise<number[]> {
  const billing = await ann.call<number>("billing", "pidAfter", `ms=${afterMs}`);
  written.push(`note-${written.length}`);
  return [billing, await ann.call<number>("notes", "add", written.at(-1)!)];
}

function freeze(pid: number): Disposable {
  process.kill(pid, "SIGSTOP");
  return { [Symbol.dispose]: () => void process.kill(pid, "SIGCONT") };
}

const status = (): Promise<OwnedDataStatus> => ann.json(["data", "notes", "--json"]);
const deployFailingFor = (ms: number): string[] => ["deploy", "notes", "--env", `FAILS_MS=${ms}`];

describe.skipIf(process.platform !== "linux")("on one node", () => {
  beforeAll(async () => {
    cluster = TestCluster.ofHomes({ ann: {}, bob: {} });
    [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
    await ann.up();
    mkdirSync(join(ann.folder, "usb"));
    ann.write("notes/notes.ts", NOTES);
    configure();
    await ann.ok(["secret", "set", "notes", "CELL_BACKUP_KEY", "--new"], { stdin: "sixteen-characters" });
    await ann.ok(["deploy", "notes"]);
    await ann.deploy("billing", BILLING, ["--keep", "exactly-one"]);
  }, LIMIT_MS);
  afterAll(() => cluster[Symbol.asyncDispose](), LIMIT_MS);

  test("services outlast a frozen and a killed agent, which then restarts nothing and misses nothing", async () => {
    const pids = await visit();
    {
      using _frozen = freeze(await ann.agentPid());
      expect([await visit(), await visit(LEASE_MS + 5 * SECOND)]).toEqual([pids, pids]);
    }
    await until(async () => (await ann.call<string[]>("billing", "heard")).length === written.length, "the events");
    await ann.killAgent();
    expect(await visit()).toEqual(pids);
    await ann.up();
    expect(await visit(3 * SECOND)).toEqual(pids);
    await until(
      async () => new Set(await ann.call<string[]>("billing", "heard")).size === written.length,
      "all events",
    );

    const nowMs = Date.now();
    await until(async () => new Date((await status()).backup?.completeAt ?? 0).getTime() > nowMs, "the backup");
    await ann.ok(["data", "restore", "notes", "--yes"]);
    expect(await ann.call<string[]>("notes", "list")).toEqual(written);
  }, LIMIT_MS);

  test("a release that answers with 500 is given up early, unless it or its predecessor needs the time", async () => {
    const { stderr } = await ann.cell(deployFailingFor(Infinity));
    expect(stderr).toContain("visitors wait because the old instance has stopped");
    expect(stderr).toContain("GET / answered 500 for 5 s");

    const slow = deployFailingFor(BROKEN_AFTER_MS + 2 * SECOND);
    configure('start_timeout = "30s"');
    await ann.ok(slow);
    configure();
    await ann.ok(slow);
  }, LIMIT_MS);

  test("a join waits until exactly-one is under its lease, and then writes wait for the new copy", async () => {
    const pids = await visit();
    const fence = await ann.call<number>("billing", "fence");
    await bob.up();
    const token = await ann.token();
    {
      using _frozen = freeze(pids[0]!);
      expect((await bob.cell(["join", token])).stderr).toContain("its instance has not accepted a lease");
    }
    await bob.join(token);
    await until(async () => (await status()).copies[1]?.state === "in sync", "the second copy", MINUTE);
    expect((await visit())[1]).toBe(pids[1]!);
    expect(written.filter((name) => !existsSync(join(bob.home, "data/notes", name)))).toEqual([]);
    expect(await ann.call<number>("billing", "fence")).toBeGreaterThanOrEqual(fence);

    const leased = (await ann.ask<InstanceStatus[]>("instances")).filter(({ service }) => service !== "consensus");
    await ann.killAgent();
    await expect(ann.call("notes", "add", "unanswered", "--timeout", "3s")).rejects.toThrow();
    await until(() => leased.every(({ pid }) => !ann.pids().includes(pid!)), "the leases to end the workers");
  }, LIMIT_MS);
});
