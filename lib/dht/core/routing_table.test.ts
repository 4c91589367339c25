import { expect, test } from "bun:test";
import { seededRandom } from "../../base/mod.ts";
import { randomBinary } from "./binary_string.ts";
import { packAddress } from "./compact_address.ts";
import { K } from "./dht_options.ts";
import { compareDistance, randomIdSharing, sharedBits } from "./xor_distance.ts";
import { gapsOf } from "./lookup_gaps.ts";
import { REPLACEMENTS_MAX, RoutingTable } from "./routing_table.ts";
import { secureId } from "./secure_node_id.ts";

const random = seededRandom(7);
const SELF = randomBinary(20, random);
let ports = 0;
const local = (id: string) => ({ id, address: packAddress("127.0.0.1", ++ports) });
const far = () => local(randomIdSharing(SELF, 0, random));

/** A table whose farthest bucket is full and cannot split. */
function full(contacts = Array.from({ length: K }, far)) {
  const table = new RoutingTable(SELF, "remote");
  for (const contact of [...contacts, local(randomIdSharing(SELF, 5, random))]) table.answered(contact, 0);
  const has = ({ id }: { id: string }) => [...table.entries()].some((entry) => entry.id === id);
  return { table, contacts, has };
}

test("only the nearest bucket splits, and closest agrees with sorting everything", () => {
  const table = new RoutingTable(SELF, "remote");
  for (let count = 0; count < 2_000; count++) table.answered(local(randomBinary(20, random)), 0);
  expect(table.bucketSizes.slice(0, 5)).toEqual([K, K, K, K, K]);
  expect(table.depth).toBeWithin(6, 9);
  for (let bits = 0; bits < 40; bits++) {
    const target = randomIdSharing(SELF, bits % 12, random);
    expect(sharedBits(SELF, target)).toBe(bits % 12);
    const sorted = [...table.entries()].sort((one, other) => compareDistance(target, one.id, other.id));
    for (const count of [8, 50]) expect(table.closest(target, count)).toEqual(sorted.slice(0, count));
  }
});

test("a newcomer waits until a node fails, and the newest one is tried first", () => {
  const { table, contacts, has } = full();
  const waiting = Array.from({ length: 2 * REPLACEMENTS_MAX }, far);
  for (const contact of waiting) table.answered(contact, 1);
  expect([waiting.some(has), table.takeReplacements()]).toEqual([false, []]);
  table.failed(contacts[3]!.address);
  expect(table.closest(contacts[3]!.id, 1)[0]!.id).not.toBe(contacts[3]!.id);
  const tried = Array.from({ length: waiting.length }, () => table.takeReplacements()).flat();
  expect(tried).toEqual(waiting.slice(-REPLACEMENTS_MAX).reverse());
  table.answered(tried[0]!, 2);
  expect([has(tried[0]!), has(contacts[3]!)]).toEqual([true, false]);
});

test("a node leaves after two failures in a row, and a query alone brings nobody in", () => {
  const { table, contacts: [first], has } = full();
  table.failed(first!.address);
  table.answered(first!, 1);
  expect(table.failed(first!.address)).toBeUndefined();
  expect(table.failed(first!.address)).toMatchObject(first!);
  expect([table.asked(first!, 2), has(first!)]).toEqual([true, false]);
});

test("a subnet has one entry on the internet, an address in a private network, and loopback any number", () => {
  const addressGroups = (limited: "all" | "remote" | "none", ...hosts: string[]) => {
    const table = new RoutingTable(SELF, limited);
    for (const host of hosts) table.answered({ id: randomBinary(20, random), address: packAddress(host, ++ports) }, 0);
    return table.size;
  };
  expect(addressGroups("remote", "192.0.2.1", "192.0.2.1", "192.0.2.2", "192.0.3.1")).toBe(2);
  expect(addressGroups("remote", "2001:db8::1", "2001:db8::2", "2001:db8:0:1::1")).toBe(2);
  expect(addressGroups("remote", "10.0.0.1", "10.0.0.1", "10.0.0.2")).toBe(2);
  expect([addressGroups("remote", "127.0.0.1", "127.0.0.1"), addressGroups("all", "127.0.0.1", "127.0.0.2")]).toEqual([
    2,
    1,
  ]);
  expect(addressGroups("none", "192.0.2.1", "192.0.2.1")).toBe(2);
});

test("a live node's id cannot be taken over, and a restarted node replaces itself", () => {
  const { table, contacts: [first], has } = full();
  table.answered(local(first!.id), 1);
  expect(table.closest(first!.id, 1)).toMatchObject([first!]);
  const again = { ...far(), address: first!.address };
  table.answered(again, 1);
  expect([has(first!), has(again)]).toEqual([false, true]);
});

test("a verified node takes the place of an unverified one, and never the other way round", () => {
  const at = (subnet: number) => packAddress(`198.18.${subnet}.1`, 1);
  const { table, has } = full(Array.from({ length: K }, (_, subnet) => ({ ...far(), address: at(subnet) })));
  const verified = Array.from(
    { length: 99 },
    (_, index) => ({ id: secureId(at(100 + index), random), address: at(100 + index) }),
  )
    .filter(({ id }) => sharedBits(SELF, id) === 0).slice(0, K);
  for (const contact of [...verified, { ...far(), address: at(50) }]) table.answered(contact, 1);
  expect(verified.filter(has).length).toBe(K);
});

test("the upper half of a crowded block is a gap until it was probed, unless it lies beyond the horizon", () => {
  const unit = 2 ** 26;
  const distances = [0, 1, 2, 3, 4, 5, 6].map((step) => step * unit);
  const gaps = (horizon: number, probed: number[], depthMax = 32) =>
    gapsOf({ distances, horizon: horizon * unit, depthMax, isProbed: (at) => probed.includes(at / unit) })
      .map((gap) => gap / unit);
  expect([gaps(Infinity, []), gaps(20, [4]), gaps(Infinity, [], 2)]).toEqual([[4, 8, 16, 32], [8, 16], [16, 32]]);
});
