import { beforeEach, expect, test } from "bun:test";
import { formatAddress } from "../../../base/mod.ts";
import { HURRY_MS, SeedDialer } from "./seed_dialer.ts";
import { DnsResolver } from "../transport/dns_resolver.ts";

const hellos: string[] = [];
const exchanges: string[] = [];
const members = new Set<string>();
let isAlone: boolean;
let hasKey: boolean;
let isMemberAbsent: boolean;
let nowMs: number;

beforeEach(() => {
  for (const list of [hellos, exchanges]) list.length = 0;
  members.clear();
  isAlone = true;
  hasKey = true;
  isMemberAbsent = false;
  nowMs = 0;
});

function seedDialer(seeds: string[], remembered: string[] = []): SeedDialer {
  const deps = {
    isAlone: () => isAlone,
    hasKey: () => hasKey,
    isMemberAt: (address: string) => members.has(address),
    sayHello: (to: { host: string; port: number }) => hellos.push(formatAddress(to.host, to.port)),
    exchange: ({ hosts, nodePort }: { hosts: readonly string[]; nodePort: number }) =>
      exchanges.push(`${hosts[0]}:${nodePort}`),
    search: ({ hosts }: { hosts: readonly string[] }) => exchanges.push(`search at ${hosts[0]}`),
    isMemberAbsent: () => isMemberAbsent,
    random: () => 0.5,
    steadyMs: () => nowMs,
  };
  const names = new DnsResolver(
    () => nowMs,
    (name) => Promise.resolve(name === "two.example" ? ["192.0.2.1", "192.0.2.2"] : []),
  );
  return new SeedDialer(deps, names, seeds, remembered);
}

/** Dials so many rounds, and lets names be looked up in between. */
async function rounds(one: SeedDialer, count: number): Promise<void> {
  for (let round = 0; round < count; round++) {
    one.dialAll();
    await new Promise(setImmediate);
  }
}

test("every address of a name is dialed, but that of a member and of this node", async () => {
  members.add("192.0.2.2:9044");
  await rounds(seedDialer(["two.example:9044", "none.example:9044"], ["192.0.2.3:1"]), 1);
  expect(hellos.sort()).toEqual(["192.0.2.1:9044", "192.0.2.3:1"]);
});

test("a node that dials in vain tries a stream after two rounds, where a node port is known or usual", async () => {
  const one = seedDialer(["192.0.2.1:9044", "192.0.2.2:1000"], ["192.0.2.3:1000/2000"]);
  await rounds(one, 2);
  expect(exchanges).toEqual([]);
  await rounds(one, 1);
  expect(exchanges.sort()).toEqual(["192.0.2.1:9043", "192.0.2.3:2000"]);
});

test("a node without a key tries a stream at once, one that sees all members never", async () => {
  hasKey = false;
  await rounds(seedDialer(["192.0.2.1:1/2"]), 1);
  expect(exchanges).toEqual(["192.0.2.1:2"]);
  hasKey = true;
  isAlone = false;
  await rounds(seedDialer(["192.0.2.1:1/2"]), 5);
  expect(exchanges).toHaveLength(1);
});

test("a node that has peers searches for an absent member at its seeds, over a stream", async () => {
  isAlone = false;
  isMemberAbsent = true;
  members.add("192.0.2.2:9044");
  await rounds(seedDialer(["two.example:9044"], ["192.0.2.3:9044"]), 1);
  expect(exchanges).toEqual(["search at 192.0.2.1"]);
});

test("rounds become rare, and are hurried when nobody is left", async () => {
  const one = seedDialer(["192.0.2.1:1"]);
  await rounds(one, 5);
  expect(one.nextAtMs).toBe(8000);
  nowMs = 1_000;
  one.hurry();
  expect(one.nextAtMs).toBe(nowMs);
  await rounds(one, 1);
  expect(one.nextAtMs).toBe(nowMs + 500);
});

test("nothing is said after it was stopped, not even to a name that was being looked up", async () => {
  const one = seedDialer(["two.example:1"]);
  one.dialAll();
  one.stop();
  await new Promise(setImmediate);
  expect(hellos).toEqual([]);
});

test("however often a node becomes alone, because a member comes and goes, it dials no faster than in its first round", () => {
  const one = seedDialer(["192.0.2.3:1"]);
  let dials = 0;
  for (nowMs = 0; nowMs < 10_000; nowMs += 10) {
    one.hurry();
    if (nowMs < one.nextAtMs) continue;
    one.dialAll();
    dials++;
  }
  expect(dials).toBe(10_000 / HURRY_MS);
});
