import { expect, test } from "bun:test";
import { formatPublicKey } from "../../base/mod.ts";
import { createKeyPair, signRaw } from "../../net/identity/mod.ts";
import { ADDRESS_GUESTS_MAX, provedKey, type Seat, seated, type Seating, seatRequest } from "./seats.ts";

const SEATING: Seating = { authors: ["alice"], vouched: new Map([["alice", ["host"]]]), guestsMax: 32 };
const guest = (network: string, key?: string): Seat => ({ author: "alice", network, key });
const crowd = (addresses: number, key?: string): Seat[] =>
  Array.from({ length: SEATING.guestsMax }, (_, index) => guest(`192.0.2.${index % addresses}`, key));

test("a guest at a new address takes a seat from an address that has several", () => {
  const newcomer = guest("198.51.100.1");
  expect(seated([...crowd(4), newcomer], SEATING)).toContain(newcomer);
  expect(seated([...crowd(32), newcomer], SEATING)).not.toContain(newcomer);
});

test("a vouched host comes first, also at an address that is full", () => {
  const host = guest("192.0.2.0", "host");
  expect(seated([...crowd(32), host], SEATING)[0]).toBe(host);
  const shared = seated([...crowd(1), host], SEATING);
  expect(shared[0]).toBe(host);
  expect(shared).toHaveLength(ADDRESS_GUESTS_MAX);
});

test("a vouch secures one seat", () => {
  const newcomer = guest("198.51.100.1");
  expect(seated([...crowd(4, "host"), newcomer], SEATING)).toContain(newcomer);
});

test("a guest's proof holds at one relay only", () => {
  const pair = createKeyPair();
  const key = formatPublicKey(pair.publicKey);
  const signature = signRaw(pair, seatRequest("first", "alice"));
  expect(["first", "second"].map((relay) => provedKey(key, seatRequest(relay, "alice"), signature)))
    .toEqual([key, undefined]);
});
