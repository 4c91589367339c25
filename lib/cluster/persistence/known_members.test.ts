import { afterEach, expect, jest, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Member } from "../../service/agent_api/mod.ts";
import { eachInFolder } from "../../base/testing/mod.ts";
import { KnownMembers } from "./known_members.ts";

const NOBODY = new Set<string>();
const LONG_MS = 60_000;
const LISTENS_AT = { addresses: ["192.0.2.1", "2001:db8::1"], gossipPort: 7044, nodePort: 7043 };
const RECORD = { ...LISTENS_AT, isBehindRouter: false };
let path: string;
eachInFolder((folder) => void (path = join(folder, "members.json")));
afterEach(() => void jest.useRealTimers());

const lines: string[] = [];
const open = (cluster = "c") => new KnownMembers(path, cluster, (line) => lines.push(line));
const names = (known: KnownMembers) => known.missing(NOBODY, LONG_MS).map(({ name, state }) => `${name} ${state}`);

function member(name: string, state: Member["state"] = "alive", id = name): Member {
  const place = { address: "192.0.2.1:9043", region: "r", zone: "z", version: "1" };
  return { ...place, name, id, state, sinceMs: 7, instances: 3, isAuthority: false, isSelf: false };
}

test("a member that is off is missed after a restart, until it is removed", () => {
  const before = open();
  for (const one of [member("ann"), member("bob", "failed")]) before.see(one, RECORD);
  before.flush();
  const known = open();
  expect(names(known)).toEqual(["ann failed", "bob failed"]);
  expect(known.missing(new Set(["ann"]), LONG_MS).map(({ name }) => name)).toEqual(["bob"]);
  // Who lives has yet to be heard of.
  expect(known.missing(NOBODY, 100)).toEqual([]);
  known.forget("bob");
  known.flush();
  expect(names(open())).toEqual(["ann failed"]);
});

test("the address of a removed node is given up only when no other node has it", () => {
  const known = open();
  for (const one of [member("ann", "failed"), member("bob", "left")]) known.see(one, RECORD);
  expect(["ann", "bob", "nobody"].map((id) => known.forget(id))).toEqual([undefined, "192.0.2.1:9043", undefined]);
});

test("who has left, and whose name another one has, is not missed", () => {
  const known = open();
  for (const one of [member("ann"), member("bob"), member("ann", "left"), member("bob", "alive", "new")]) {
    known.see(one, RECORD);
  }
  expect(known.missing(NOBODY, LONG_MS).map(({ id }) => id)).toEqual(["new"]);
});

test("members of another cluster, and a file that is damaged, say nothing", () => {
  const known = open();
  known.see(member("ann"), RECORD);
  known.flush();
  expect(names(open("other"))).toEqual([]);
  writeFileSync(path, "{");
  expect([names(open()), lines.length]).toEqual([[], 1]);
});

test("members that have failed or said goodbye are looked for after a restart too, unless they are behind a router", () => {
  const before = open();
  for (const one of [member("ann"), member("bob", "failed"), member("vps", "left")]) before.see(one, RECORD);
  before.see(member("board", "left"), { ...RECORD, isBehindRouter: true });
  before.flush();
  const known = open();
  expect(known.absent(new Set(["ann"]))).toMatchObject([{ id: "bob", ...LISTENS_AT }, { id: "vps", ...LISTENS_AT }]);
  known.forget("vps");
  expect(known.absent(NOBODY).map(({ id }) => id)).toEqual(["ann", "bob"]);
});

test("a member whose ports are damaged in the file is not looked for", () => {
  const members = [{ ...member("bob"), missingSince: null, listensAt: 5 }];
  writeFileSync(path, JSON.stringify({ format: 1, cluster: "c", members }));
  expect(open().absent(NOBODY)).toEqual([]);
});

test("a node counts from its admission until its removal, also after a crash and while it is away", () => {
  expect(open().isEmpty).toBe(true);
  open().admit("bob", "bob");
  const known = open();
  expect(known.isEmpty).toBe(false);
  for (const state of ["failed", "left"] as const) {
    known.see(member("bob", state), RECORD);
    expect(known.isEmpty).toBe(false);
  }
  known.forget("bob");
  known.flush();
  expect(open().isEmpty).toBe(true);
});

test.each([[4, 1000], [50, 5000], [500, 10_000]])("a list of %d members is written after %d ms", (count, delayMs) => {
  jest.useFakeTimers();
  const known = open();
  for (let index = 1; index < count; index++) known.see(member(`n${index}`), RECORD);
  known.flush();
  known.see(member("ann"), RECORD);
  jest.advanceTimersByTime(delayMs - 1);
  expect(names(open())).toHaveLength(count - 1);
  jest.advanceTimersByTime(1);
  expect(names(open())).toHaveLength(count);
});

test("a removed node stays forgotten after a crash", () => {
  const known = open();
  known.see(member("ann"), RECORD);
  known.admit("bob", "bob");
  known.forget("ann");
  expect(names(open())).toEqual([]);
  known.forget("bob");
  expect(open().isEmpty).toBe(true);
});

test.each(["failed", "left"] as const)("a node that joins again replaces its %s self, also for bundles", (state) => {
  const known = open();
  known.see(member("mars", state, "old"), RECORD);
  known.noteBundle("old", "mars");
  known.see(member("mars", "alive", "new"), RECORD);
  expect(known.everybody().map(({ id }) => id)).toEqual(["new"]);
  known.noteBundle("old", "mars");
  expect(known.bundlePeers()).toEqual([]);
});
