/** The data of a service that does not run. Each test goes on where the one before has ended. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { PtyCommand } from "../../cmd/testing/pty_command.ts";
import { BackupKey } from "../../lib/data/backup/mod.ts";
import type { OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const SOURCE = `const word = await Bun.file("word").text();
for (const path of ["a.log", ".cache/a"]) await Bun.write(path, "");
export function greet(): string {
  return word;
}
`;
const story = test.skipIf(process.platform !== "linux");
let cluster: TestCluster, ann: ClusterNode, bob: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: {} });
  [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  await untilNodeSpecsKnown([ann, bob]);
  mkdirSync(join(ann.folder, "usb"));
  ann.write("hello/hello.ts", SOURCE);
  ann.write("hello/cell.toml", `[cell.data]\ncopies = 2\nexclude = ["*.log"]\nbackup = "${ann.folder}/usb"\n`);
});
afterAll(() => cluster?.[Symbol.asyncDispose]());

const said = async (...args: string[]) => (await ann.ok(args)).stderr;
const status = () => ann.json<OwnedDataStatus & { owner: string | null }>(["data", "hello", "--json"]);
const untilReleased = () => until(async () => (await status()).owner === null, "the owner to release the data");

story("a program that cannot start without its data is deployed stopped, and gets it by a push", async () => {
  await expect(said("deploy", "hello")).rejects.toThrow("CELL_BACKUP_KEY --new");
  await ann.ok(["secret", "set", "hello", "CELL_BACKUP_KEY", "--new"], { stdin: "sixteen-characters" });
  await expect(said("deploy", "hello")).rejects.toThrow("--instances 0");
  expect(await said("deploy", "hello", "--instances", "0")).toContain("stopped. cell restart hello");
  ann.write("first/word", "first");
  expect(await said("data", "push", "hello", "first", "--yes")).toContain("stays stopped");
  await said("restart", "hello");
  expect(await ann.call<string>("hello", "greet")).toBe("first");
});

story("cell data lists neither excluded files nor caches", async () => {
  await until(async () => {
    const { copies, backup } = await status();
    return copies.some(({ state }) => state === "in sync") && Boolean(backup?.completeAt);
  }, "the second copy and the backup");
  expect((await status()).files).toEqual([{ path: "word", bytes: 5 }]);
});

story("cell secret asks before the backup's key is lost, but not for the key that opens the backup", async () => {
  const set = (key: string, ...args: string[]) =>
    bob.ok(["secret", "set", "hello", "CELL_BACKUP_KEY", ...args], { stdin: key });
  ann.write("other.env", "A=1\nCELL_BACKUP_KEY=sixteen-other-characters\n");
  await expect(said("secret", "rm", "hello", "CELL_BACKUP_KEY")).rejects.toThrow("will be deleted");
  await expect(said("secret", "set", "hello", "--env-file", "other.env")).rejects.toThrow("will be replaced");
  await expect(set("short", "--yes")).rejects.toThrow("at least 16 characters");
  expect((await set("sixteen-characters")).stderr).toContain("is set already");
  await using typed = new PtyCommand(bob, ["secret", "set", "hello", "CELL_BACKUP_KEY"]);
  await typed.shows("not shown");
  typed.press("sixteen-other-characters\r");
  await typed.shows("Go on?");
  typed.press("y\r");
  expect(await typed.exited()).toBe(0);
  const untilKeyIs = async (key: string): Promise<void> => {
    const { id } = await BackupKey.derive(key);
    await until(async () => {
      const { backup } = await status();
      return backup?.keyId === id && backup.completeAt !== null;
    }, "the backup to go on under the new key");
  };
  await untilKeyIs("sixteen-other-characters");
  await set("sixteen-characters", "--yes");
  await untilKeyIs("sixteen-characters");
});

story("the data of a stopped service is pulled, pushed to all copies and restored, from any node", async () => {
  await said("stop", "hello");
  const at = new Date().toISOString();
  for (const node of [ann, bob]) {
    await untilReleased();
    await node.ok(["data", "pull", "hello", "here"]);
    expect(readFileSync(join(node.folder, "here/word"), "utf8")).toBe("first");
  }
  await untilReleased();
  ann.write("here/word", "second");
  await said("data", "push", "hello", "here", "--yes");
  for (const { home } of [ann, bob]) expect(readFileSync(join(home, "data/hello/word"), "utf8")).toBe("second");
  await said("data", "restore", "hello", "--at", at, "--yes");
  await expect(ann.call("hello", "greet")).rejects.toThrow("stopped");
  await said("restart", "hello");
  expect(await ann.call<string>("hello", "greet")).toBe("first");
});

story("cell rm asks before it deletes the backup's key, and names all nodes with a copy", async () => {
  await expect(said("rm", "hello")).rejects.toThrow("CELL_BACKUP_KEY of hello will be deleted");
  expect(await said("rm", "hello", "--yes")).toContain("its files stay on ann and bob");
});
