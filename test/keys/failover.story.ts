/** The keys of a service on three nodes: an operator's commands from a follower, and the loss of the owner. */
import { Database } from "bun:sqlite";
import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import type { OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import {
  type ClusterNode,
  CommandMachine,
  lacksSsh,
  SshServer,
  TestCluster,
  until,
  untilAnswered,
} from "../harness/mod.ts";
import { ROOMS } from "./rooms_service.ts";

const isSkipped = process.platform !== "linux";
const story = (title: string, run: () => Promise<void>) => test.skipIf(isSkipped)(title, run, 5 * MINUTE);
const LONG = "L".repeat(10_000);
/** More than stay open. */
const FILLED = 1200;
let cluster: TestCluster;
let owner: ClusterNode;
let other: ClusterNode;

beforeAll(async () => {
  if (isSkipped) return;
  cluster = await TestCluster.start(3);
  const [first] = cluster.nodes as [ClusterNode];
  mkdirSync(join(first.folder, "usb"));
  first.write("rooms/rooms.ts", ROOMS);
  first.write("rooms/cell.toml", `[cell.data]\nexclude = [".*"]\nbackup = "${first.folder}/usb"\n`);
  await first.ok(["secret", "set", "rooms", "CELL_BACKUP_KEY", "--new"], { stdin: "a key that is long enough" });
  await first.ok(["deploy", join(first.folder, "rooms")]);
  const { copies } = await untilAnswered(async () => {
    const status = await first.json<OwnedDataStatus>(["data", "rooms", "--json"]);
    return status.copies.filter(({ state }) => state === "in sync").length === 2 ? status : undefined;
  }, "three copies");
  owner = cluster.node(copies[0]!.node);
  other = cluster.nodes.find((node) => node !== owner)!;
}, 5 * MINUTE);
afterAll(() => cluster?.[Symbol.asyncDispose](), MINUTE);

const post = (room: string, text: string) => other.call("rooms", "post", JSON.stringify(room), text);
const read = (room: string) => other.call<string[]>("rooms", "read", JSON.stringify(room));
const keys = async () =>
  (await other.json<{ keys: { key: string }[] }>(["data", "rooms", "--keys", "--json"])).keys.map(({ key }) => key);
const pids = async () => (await owner.ask<{ pid: number }[]>("instances")).map(({ pid }) => pid);

function textsIn(path: string): unknown[] {
  using database = new Database(path);
  return database.query("SELECT text FROM messages").values().flat();
}

story("one key is listed, pulled, restored and deleted from another node, without a restart", async () => {
  for (const room of ["lobby", "../a\0", LONG]) await post(room, "old");
  await other.call("rooms", "join", "events");
  await until(async () => (await read("events")).length === 1, "the event's handler");
  const before = await pids();
  expect(await keys()).toEqual(["../a\0", LONG, "events", "lobby"]);
  expect((await other.ok(["data", "rooms", "--keys"])).stdout).toContain('"../a\\u0000"');

  const pull = (folder: string, ...args: string[]) =>
    other.json<{ time: string }>([
      "data",
      "pull",
      "rooms",
      join(other.folder, folder),
      "--key",
      "lobby",
      "--json",
      ...args,
    ]);
  // A pull from the backup first stores the present state there.
  await pull("stored", "--at", new Date().toISOString());
  const at = new Date().toISOString();
  for (const room of ["lobby", LONG]) await post(room, "new");
  await Promise.all([pull("now"), pull("then", "--at", at)]);
  expect(readdirSync(join(other.folder, "now"))).toEqual(["lobby.sqlite"]);
  expect(["now", "then"].map((name) => textsIn(join(other.folder, name, "lobby.sqlite"))))
    .toEqual([["old", "new"], ["old"]]);

  const restore = ["data", "restore", "rooms", "--at", at, "--json", "--key"];
  const { replaced } = await other.json<{ replaced: string }>([...restore, "lobby"]);
  expect([await read("lobby"), await read(LONG)]).toEqual([["old"], ["old", "new"]]);
  expect(textsIn(join(replaced, "before.sqlite"))).toEqual(["old", "new"]);
  expect((await other.cell([...restore, "never"])).stderr).toContain("had no database at");

  expect((await other.cell(["data", "delete", "rooms", "--key", LONG])).stderr).toContain("add --yes");
  for (const key of [LONG, '"../a\\u0000"']) await other.ok(["data", "delete", "rooms", "--key", key, "--yes"]);
  expect(await keys()).toEqual(["events", "lobby"]);
  await other.ok([...restore, LONG]);
  expect(await keys()).toEqual([LONG, "events", "lobby"]);
  expect(await pids()).toEqual(before);
});

test.skipIf(isSkipped || lacksSsh())("a laptop lists and pulls a key through a follower", async () => {
  using ssh = SshServer.of(other);
  await using laptop = new CommandMachine();
  const remote = (...args: string[]) => laptop.cell(["data", ...args, "--remote", "vps"], { env: ssh.env });
  expect((await remote("rooms", "--keys")).stdout).toContain("lobby");
  expect(await remote("pull", "--key", "lobby", "rooms", "here")).toMatchObject({ exit: 0 });
  expect(textsIn(join(laptop.folder, "here", "lobby.sqlite"))).toEqual(["old"]);
}, 5 * MINUTE);

story("after the owner's loss each key has its answered writes, its restore and its deletion", async () => {
  await until(async () => {
    return (await other.cell(["consensus", "members"])).stdout.match(/\b(leader|voter)\b/g)?.length === 3;
  }, "three members of the store");
  for (const text of ["one", "two"]) await other.ok(["call", "rooms", "fill", String(FILLED), text, "--timeout", "2m"]);
  await post("lobby", "last");
  await owner.kill();
  expect(await untilAnswered(() => read("lobby"), "the new owner", 2 * MINUTE)).toEqual(["old", "last"]);
  expect(await keys()).not.toContain("../a\0");
  expect(await read(LONG)).toEqual(["old"]);
  expect(await other.call<number>("rooms", "count", String(FILLED), "--timeout", "2m")).toBe(2 * FILLED);
});

story("a key of a stopped service is deleted too", async () => {
  await other.ok(["stop", "rooms"]);
  await other.ok(["data", "delete", "rooms", "--key", "lobby", "--yes"]);
  await other.ok(["restart", "rooms"]);
  expect([await read("lobby"), await read("events")]).toEqual([[], ["hello"]]);
});
