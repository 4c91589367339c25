import { expect, test } from "bun:test";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { ClusterNode, untilAnswered } from "../harness/mod.ts";
import { RELAY, ROOMS } from "./rooms_service.ts";

const TEST = `import { expect, test } from "bun:test";
import { again, greet, history, post, read, unkeyed } from "./rooms.ts";
test("rooms", async () => {
  post("a", "one");
  greet({ room: "a" });
  expect([await read("a"), await read("b")]).toEqual([["one", "hello"], []]);
  expect(await Array.fromAsync(history("a"))).toEqual(["first", "one", "hello"]);
  await expect(again("a")).rejects.toThrow("a cycle of calls");
  expect(unkeyed).toThrow("no keyed call is running");
});
`;

test("under cell run each key has a database that outlasts a crash, and a cycle names itself", async () => {
  await using node = new ClusterNode("node");
  const path = node.write("project/rooms.ts", ROOMS);
  const first = node.start(["run", path]);
  node.start(["run", node.write("relay.ts", RELAY)]);
  const read = (room: string) => untilAnswered(() => node.call<string[]>("rooms", "read", room), "an answer");
  expect(await read("a")).toEqual([]);
  await node.call("rooms", "post", "a", "one");
  expect((await node.ok(["call", "rooms", "history", "a"])).stdout).toBe('"first"\n"one"\n');
  await untilAnswered(() => node.call("relay", "back", "b"), "the relay");
  expect((await node.cell(["call", "rooms", "loop", "a"])).stderr).toContain('loop("a") -> relay -> read("a")');
  expect((await node.cell(["call", "rooms", "again", "a"])).stderr).toContain('again("a") -> read("a")');
  await first.kill();
  node.start(["run", path]);
  expect([await read("a"), await read("b")]).toEqual([["one"], []]);
  expect(readdirSync(join(node.folder, "project"))).toEqual(["rooms.ts"]);
});

test("a test calls keyed methods directly, and leaves no database in the project", async () => {
  await using node = new ClusterNode("node");
  node.write("project/rooms.ts", ROOMS);
  node.write("project/rooms.test.ts", TEST);
  const cwd = join(node.folder, "project");
  expect((await node.ok(["test"], { cwd })).stderr).toContain("1 pass");
  expect(readdirSync(cwd, { recursive: true }).sort()).toEqual(["rooms.test.ts", "rooms.ts"]);
});
