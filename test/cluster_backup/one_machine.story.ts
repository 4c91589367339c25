/** One machine that backs itself up to a folder, and is restored on others. Each test goes on from the one before. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { $ } from "bun";
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { RestoreReport } from "../../cmd/restore/run_restore.ts";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import type { Finding } from "../../lib/service/agent_api/mod.ts";
import { ClusterNode, TestCluster, until, whyNoHomeStage } from "../harness/mod.ts";
import { deployNotes, filesIn, KEY, restore, untilBackedUp } from "./fixtures.ts";

const SECRET = "a-secret-that-was-typed-by-hand";
const OWN_KEY = "the key of its own backup";
const DB = `import { Database } from "bun:sqlite";
new Database("db").run("CREATE TABLE IF NOT EXISTS rows (one)");
await Bun.sleep(1500);
Bun.listen({ hostname: "127.0.0.1", port: Number(process.env.PORT), socket: { open: (one) => void one.end("hi"), data() {} } });`;
/** It ends at once without its database, as many applications do. */
const USER = `import { connect } from "node:net";
const socket = connect(Number(process.env.DB_PORT), process.env.DB_HOST!);
await new Promise((resolve, reject) => socket.on("data", resolve).on("close", reject).on("error", reject));
export function ping(): void {}`;

let cluster: TestCluster;
let old: ClusterNode;
let place: string;
let early: Date;

setDefaultTimeout(4 * MINUTE);

function failedRestore(node: ClusterNode, from: string, env: Record<string, string> = KEY): Promise<string> {
  return node.cell(["restore", from, "--yes"], { env }).then(({ exit, stderr }) => {
    expect(exit).toBeGreaterThan(0);
    expect(existsSync(join(node.home, "state.db"))).toBe(false);
    return stderr;
  });
}

function copyOfPlace(name: string): string {
  const copy = join(old.folder, name);
  cpSync(place, copy, { recursive: true });
  return copy;
}

describe.skipIf(process.platform !== "linux")("the backup of one machine", () => {
  beforeAll(async () => {
    cluster = TestCluster.ofHomes({ old: {}, next: {}, other: {}, small: {} });
    old = cluster.node("old");
    place = join(old.folder, "place");
    for (const folder of [place, `${place}-own`]) mkdirSync(folder);
    await old.up();
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  test("one command covers the data, also of later services", async () => {
    expect(await deployNotes(old, "notes")).toContain("notes: its data has no backup yet");
    await old.deploy("scratch", `await Bun.write("file", "x");\nexport function ping(): void {}`, ["--observe", "0"]);
    const { stderr } = await old.ok(["backup", "--to", place], { env: KEY });
    expect(stderr).toContain("is complete up to");
    await old.call("notes", "add", "1");
    await untilBackedUp(old, ["notes"]);
    early = new Date();

    await old.ok(["secret", "set", "notes", "WORD"], { stdin: SECRET });
    await old.ok(["secret", "set", "own", "CELL_BACKUP_KEY", "--new"], { stdin: OWN_KEY });
    await deployNotes(old, "own", `backup = "${place}-own"`);
    old.write("db/db.ts", DB);
    old.write("db/cell.toml", "[cell.tcp]\n[cell.data]");
    expect((await old.ok(["deploy", "db", "--observe", "0"])).stderr).not.toContain("no backup");
    old.write("user/user.ts", USER);
    old.write("user/cell.toml", '[cell]\nuses = ["db"]');
    await old.ok(["deploy", "user", "--observe", "0"]);
    await old.deploy("single", "export function ping(): void {}", ["--keep", "exactly-one", "--observe", "0"]);
    await old.ok(["kv", "put", "colour", "green"]);
    for (const service of ["notes", "own"]) await old.call(service, "add", "2");
    await untilBackedUp(old, ["notes", "own", "db"]);
  });

  test("neither the node, its services nor the place have the key or a secret as text", async () => {
    const found = await $`grep -rlF -e ${KEY.CELL_BACKUP_KEY} -e ${SECRET} -e "PRIVATE KEY" ${place}`.nothrow().text();
    expect(found).toBe("");
    expect(await $`grep -rlsF ${KEY.CELL_BACKUP_KEY} ${old.home}`.nothrow().text()).toBe("");
    expect(await old.call<string>("notes", "environment")).not.toMatch(/BACKUP|S3_/);
    const ofService = { CELL_BACKUP_KEY: OWN_KEY };
    expect((await old.cell(["backup", "--to", `${place}-own`], { env: ofService })).stderr).toContain("backup of own");
  });

  test("an idle machine writes nothing, also when it verifies the backup", async () => {
    const before = filesIn(place);
    await untilBackedUp(old, ["notes", "db"]);
    expect(filesIn(place)).toEqual(before);
    // The same command again makes the node read all its parts, as it does once a day.
    await old.ok(["backup", "--to", place]);
    await untilBackedUp(old, ["notes", "db"]);
    expect([...filesIn(place).keys()]).toEqual([...before.keys()]);
  });

  test.skipIf(lacksTools("bwrap"))("a drill starts the services, and changes no byte of either place", async () => {
    const before = [filesIn(place), filesIn(`${place}-own`)];
    const other = cluster.node("other");
    const { stdout } = await other.ok(["restore", place, "--drill", "--json"], {
      env: { ...KEY, TMPDIR: other.folder },
    });
    const { services }: RestoreReport = JSON.parse(stdout);
    expect(services.map(({ name, state }) => `${name} ${state}`)).toEqual(
      ["db", "notes", "own", "scratch", "single", "user"].map((name) => `${name} up`),
    );
    expect([filesIn(place), filesIn(`${place}-own`)]).toEqual(before);
    expect([...filesIn(other.folder).keys()]).toEqual(["home/node.toml"]);
  });

  test("a file with the node's keys lacks the key of the place", async () => {
    await old.ok(["backup", "--keys", "file"]);
    expect(readFileSync(join(old.folder, "file"), "latin1")).not.toContain("keys/backup.json");
  });

  test("a wrong key and a damaged piece of the node each stop a restore with the cause", async () => {
    const other = cluster.node("other");
    expect(await failedRestore(other, place, { ...KEY, CELL_REMOTE: "vps" })).toContain("cell setup HOST --restore");
    expect(await failedRestore(other, place, { CELL_BACKUP_KEY: "another key, long enough" })).toContain(
      "the key is wrong",
    );
    const copy = copyOfPlace("pieces");
    for (const path of filesIn(copy).keys().filter((one) => one.startsWith("cluster/pieces/"))) {
      writeFileSync(join(copy, path), readFileSync(join(copy, path)).subarray(1));
    }
    const before = filesIn(copy);
    expect(await failedRestore(other, copy)).toMatch(/object pieces\/\S+ is damaged/);
    expect(filesIn(copy)).toEqual(before);
    rmSync(join(other.home, "restore-downloads"), { recursive: true });
  });

  test.skipIf(whyNoHomeStage() !== undefined)("a place that can only be read is restored from", async () => {
    await using node = new ClusterNode("reader");
    const copy = copyOfPlace("read-only");
    await $`mount --bind -o ro ${copy} ${copy}`;
    await using _disk = { [Symbol.asyncDispose]: async () => void await $`umount --lazy ${copy}` };
    const { left } = await restore(node, copy, "--at", early.toISOString());
    expect(left.join()).toContain("Nothing is backed up");
    expect(await node.call<number[]>("notes", "list")).toEqual([1]);
    expect(readFileSync(join(node.home, "data/scratch/file"), "utf8")).toBe("x");
  });

  test.skipIf(whyNoHomeStage() !== undefined)("a full disk stops a restore, and the next run goes on", async () => {
    const small = cluster.node("small");
    const copy = copyOfPlace("for-small");
    await $`mount -t tmpfs -o size=300k,mode=700 none ${small.home}`;
    await using _disk = {
      [Symbol.asyncDispose]: () => small.kill().then(async () => void await $`umount --lazy ${small.home}`),
    };
    small.configure();
    expect(await failedRestore(small, copy)).toContain("the disk is full");
    mkdirSync(join(small.home, "place"));
    await $`dd if=/dev/zero of=${small.home}/fill`.nothrow().quiet();
    expect((await old.cell(["backup", "--to", join(small.home, "place")])).exit).toBe(1);
    expect((await old.ok(["status"])).stdout).toContain(`${place} is complete`);
    await $`mount -o remount,size=500m ${small.home}`;
    // The time is before the service with a place of its own, which this restore would take over.
    const { services } = await restore(small, copy, "--at", early.toISOString());
    expect(services.map(({ name }) => name)).toEqual(["notes", "scratch"]);
    expect(await small.call<number[]>("notes", "list")).toEqual([1]);
    expect(await small.call<string>("notes", "environment")).not.toContain(SECRET);
  });

  test("one command brings everything back, databases first, and the backup goes on", async () => {
    await deployNotes(old, "removed");
    await old.call("removed", "add", "5");
    await untilBackedUp(old, ["removed"]);
    await old.ok(["rm", "removed", "--yes"]);
    // A node that is shut down in order loses nothing.
    await old.call("notes", "add", "6");
    await old.ok(["kv", "put", "colour", "red"]);
    await old.ok(["down"]);
    await old.ok(["data", "pull", `${place}/data/notes`, "pulled"], { env: KEY });
    const next = cluster.node("next");
    await next.up();
    const report = await restore(next, place);
    expect(report.services.filter(({ state }) => state !== "up")).toEqual([]);
    for (const service of ["notes", "own"]) expect(await next.call<number[]>(service, "list")).toContain(2);
    expect(await next.call<string>("notes", "environment")).toContain(SECRET);
    expect(readFileSync(`/proc/${await next.agentPid()}/environ`, "utf8")).not.toContain(KEY.CELL_BACKUP_KEY);
    expect((await next.ok(["kv", "get", "colour"])).stdout.trim()).toBe("red");
    expect(await next.call<number[]>("notes", "list")).toContain(6);
    expect(report.left.join()).toContain("cell data takeover removed");
    expect(existsSync(join(next.home, "data/removed/notes.db"))).toBe(true);
    expect((await next.ok(["logs", "nucleus"])).stdout).not.toMatch(/which is not up|notes: its backup fails/);
    for (const service of ["notes", "own"]) await next.call(service, "add", "3");
    await untilBackedUp(next, ["notes", "own", "db"]);
    await next.ok(["health", "--all"]);
  });

  test("the old machine returns, and can neither write nor prune", async () => {
    const next = cluster.node("next");
    await next.ok(["down"]);
    const before = [filesIn(place), filesIn(`${place}-own`)];
    await old.up();
    for (const service of ["notes", "own"]) await old.call(service, "add", "4");
    const isDown = ({ code }: Finding): boolean => code === "backup-down";
    let findings: Finding[] = [];
    await until(
      async () => (findings = (await old.ask<Finding[]>("findings")).filter(isDown)).length === 5,
      () => `five backups to be down: ${JSON.stringify(findings)}`,
    );
    expect(JSON.stringify(findings)).toContain("this node was restored on another machine");
    expect([filesIn(place), filesIn(`${place}-own`)]).toEqual(before);
    expect((await old.cell(["backup", "--to", place])).stderr).toContain("restored on another machine");
    await old.ok(["backup", "--to", "off"]);
    expect((await old.cell(["backup", "--to", place])).stderr).toContain("has the backup of a cluster already");
    const other = cluster.node("other");
    await other.up();
    expect((await other.cell(["backup", "--to", place], { env: KEY })).stderr).toContain(
      "has the backup of a cluster already",
    );
  });
});
