import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Member } from "../../service/agent_api/mod.ts";
import { eachInFolder } from "../../base/testing/mod.ts";
import { KnownMembers } from "./known_members.ts";

const NOBODY = new Set<string>();
const LONG_MS = 60_000;
let path: string;
eachInFolder((folder) => void (path = join(folder, "members.json")));

const lines: string[] = [];
const open = (cluster = "c") => new KnownMembers(path, cluster, (line) => lines.push(line));
const names = (known: KnownMembers) => known.missing(NOBODY, LONG_MS).map(({ name, state }) => `${name} ${state}`);

function member(name: string, state: Member["state"] = "alive", id = name): Member {
  const place = { address: "192.0.2.1:9043", region: "r", zone: "z", version: "1" };
  return { ...place, name, id, state, sinceMs: 7, instances: 3, isAuthority: false, isSelf: false };
}

test("a member that is off is missed after a restart, until it is removed", () => {
  const before = open();
  for (const one of [member("ann"), member("bob", "failed")]) before.see(one);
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

test("who has left, and whose name another one has, is not missed", () => {
  const known = open();
  for (const one of [member("ann"), member("bob"), member("ann", "left"), member("bob", "alive", "new")]) {
    known.see(one);
  }
  expect(known.missing(NOBODY, LONG_MS).map(({ id }) => id)).toEqual(["new"]);
});

test("members of another cluster, and a file that is damaged, say nothing", () => {
  const known = open();
  known.see(member("ann"));
  known.flush();
  expect(names(open("other"))).toEqual([]);
  writeFileSync(path, "{");
  expect([names(open()), lines.length]).toEqual([[], 1]);
});
