import { expect, test } from "bun:test";
import { HOUR, MINUTE, SECOND } from "../../../base/mod.ts";
import { ABSENT_DIALED_MAX, type AbsentMember, AbsentMemberDialer } from "./absent_member_dialer.ts";

function absentAt(host: string, absentMs = 0): AbsentMember {
  return { id: host, addresses: [host], gossipPort: 9044, nodePort: 9043, absentMs };
}

/** Runs a dialer for `forMs`. Returns its hellos and streams, each as "SECOND HOST". */
function dials(absent: AbsentMember[], forMs: number, { live = 2, taken = "" } = {}) {
  const hellos = [] as string[];
  const streams = [] as string[];
  let nowMs = 0;
  const dialer = new AbsentMemberDialer({
    absent: () => absent,
    live: () => live,
    isMemberAt: (address) => address === taken,
    sayHello: ({ host }) => hellos.push(`${nowMs / SECOND} ${host}`),
    search: ({ hosts }) => streams.push(`${nowMs / SECOND} ${hosts.join()}`),
  });
  for (; nowMs <= forMs; nowMs = dialer.nextAtMs) dialer.tick(nowMs);
  return { hellos, streams, dialer };
}

test("an absent member gets a hello soon and then every 4 s, and a stream with every fourth", () => {
  const { hellos, streams } = dials([absentAt("vps")], 23 * SECOND);
  expect(hellos).toEqual([0, 1, 3, 7, 11, 15, 19, 23].map((second) => `${second} vps`));
  expect(streams).toEqual(["7 vps", "23 vps"]);
});

test("no timer runs while nobody is away, and a change of members starts it", () => {
  const { dialer } = dials([], MINUTE);
  expect(dialer.nextAtMs).toBe(Infinity);
  dialer.onMembersChanged(5 * SECOND);
  expect(dialer.nextAtMs).toBe(6 * SECOND);
});

test("a large cluster dials no more often than a small one", () => {
  const hellosOfAll = (live: number): number => live * dials([absentAt("vps")], 10 * HOUR, { live }).hellos.length;
  expect(hellosOfAll(1_000)).toBeLessThan(1.1 * hellosOfAll(8));
});

test("a member that has been away for a month is dialed about every two minutes", () => {
  expect(dials([absentAt("vps", 30 * 24 * HOUR)], HOUR).hellos.length).toBeWithin(30, 40);
});

test("of many absent members, those that went last are dialed", () => {
  const absent = Array.from({ length: 20 }, (_, index) => absentAt(`node-${index}`, 20 - index));
  const { hellos } = dials(absent, 0);
  expect(hellos).toHaveLength(ABSENT_DIALED_MAX);
  expect(hellos[0]).toBe("0 node-19");
});

test("an address that a living member has taken is left alone", () => {
  const absent = { ...absentAt("vps"), addresses: ["192.0.2.1", "192.0.2.2"] };
  const { hellos, streams } = dials([absent], 7 * SECOND, { taken: "192.0.2.1:9044" });
  expect([hellos[0], hellos.length, streams]).toEqual(["0 192.0.2.2", 4, ["7 192.0.2.2"]]);
});
