/**
 * Lets the binary of the newest release write its backups into a new folder beside this file. Commit that folder, and
 * never change it: `restore.story.ts` expects every later version to restore it.
 *
 *     faketime -m --exclude-monotonic -f -600d node_modules/.bin/bun test/release/backups/freeze.ts
 *
 * The clock is set back so that the node's certificate and `backup_keep` have expired before the test first runs. The
 * test then does the same on every later day.
 *
 * | file             | content                                                                              |
 * | ---------------- | ------------------------------------------------------------------------------------ |
 * | `node.backup.gz` | `cell backup --keys`. The keys belong to a cluster that existed only for this script |
 * | `store.snapshot` | `cell consensus snapshot save`                                                       |
 * | `data/`          | the backup of `[cell.data]`: a snapshot, and two later states                        |
 * | `facts.json`     | the values that differ from run to run                                               |
 */
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterNode } from "../../harness/mod.ts";
import { PATIENT_NODE } from "../fixtures/patient_node.ts";
import { NEWEST_RELEASE, releasedBinary } from "../fixtures/released_binary.ts";
import { deployVault, setPassword } from "../fixtures/secret_service_fixture.ts";
import { addItem, deployStock, setBackupKey, untilBackedUp } from "../fixtures/stock_service_fixture.ts";

/** The content of `facts.json`. */
export interface Facts {
  readonly nodeId: string;
  /** The store's keys below `shop/`, with their revisions. */
  readonly keys: object;
  /** The last fence that the store has issued. */
  readonly fence: number;
  /** A time at which the data's backup had only its snapshot. */
  readonly snapshotAt: string;
  /** A time between the two later states. */
  readonly changedAt: string;
}

const NOTES = `
export async function write(text: string): Promise<void> { await Bun.write("note.txt", text); }
export async function read(): Promise<string> { return process.env["OWNER"] + ": " + await Bun.file("note.txt").text(); }
`;

const target = join(import.meta.dir, NEWEST_RELEASE);
if (existsSync(target)) throw new Error(`the backups of ${NEWEST_RELEASE} are frozen already`);
const fakeClock = Object.entries(process.env).filter(([name]) => /^(LD_PRELOAD|FAKETIME)/.test(name));
const command = ["env", ...fakeClock.map((variable) => variable.join("=")), await releasedBinary(NEWEST_RELEASE)];
await using node = new ClusterNode("frozen", { ...PATIENT_NODE, command });
const made = join(node.folder, "made");
mkdirSync(join(made, "data"), { recursive: true });
await node.up();
await node.token();

await node.ok(["deploy", "consensus"]);
await node.ok(["kv", "put", "shop/color", "red"]);
await node.ok(["kv", "txn", "put shop/color blue", "put shop/city Zürich", "put shop/gone soon"]);
await node.ok(["kv", "del", "shop/gone"]);
const { items: keys } = await node.call<{ items: object }>("consensus", "range", '{"prefix":"shop/"}');
const fence = Number((await node.ok(["lock", "door", "--", "sh", "-c", "echo $CELL_FENCE"])).stdout);
await node.ok(["consensus", "snapshot", "save", join(made, "store.snapshot")]);

await node.deploy("notes", NOTES, ["--env", "OWNER=Ada"]);
await node.call("notes", "write", "buy tea");
await deployVault(node, "first", "red", "--keep", "1");
await setPassword(node, "sesame");
await setBackupKey(node);
await deployStock(node, ["copies = 1"]);
for (const item of ["tea", "rice"]) await addItem(node, item);
// The node is saved before the service names a backup folder, which exists only on this machine.
await node.ok(["backup", "--keys", "node.backup"]);
writeFileSync(join(made, "node.backup.gz"), Bun.gzipSync(readFileSync(join(node.folder, "node.backup"))));

await deployStock(node, ["copies = 1", `backup = "${join(made, "data")}"`]);
const snapshotAt = await untilBackedUp(node);
await addItem(node, "salt");
const changedAt = await untilBackedUp(node);
await node.call("stock", "remove", "tea");
await addItem(node, "oil");
await untilBackedUp(node);

const facts: Facts = { nodeId: (await node.cluster()).nodeId!, keys, fence, snapshotAt, changedAt };
writeFileSync(join(made, "facts.json"), `${JSON.stringify(facts, null, 2)}\n`);
await node.ok(["down"]);
cpSync(made, target, { recursive: true });
