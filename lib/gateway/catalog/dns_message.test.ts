import { expect, test } from "bun:test";
import { seededRandom } from "../../base/mod.ts";
import { DnsZone } from "./dns_zone.ts";
import { listed } from "./testing/cluster_states.ts";
import { headerOf, queryBytes } from "./testing/dns_queries.ts";
import { RCODE, readQuery, TYPE, writeReply } from "../../net/dns/mod.ts";

const NAME = "hello.service.cell";
const nodes = Array.from({ length: 200 }, (_, index) => ({ name: `node-${index}`, runs: ["hello"] }));
const zone = new DnsZone(listed(nodes), 1, seededRandom(1));

function changed(at: number, ...bytes: number[]): Buffer {
  const query = queryBytes(NAME, TYPE.A, 1232);
  query.set(bytes, at < 0 ? query.length + at : at);
  return query;
}

test("a reply repeats the question as it was spelled, and points to it", () => {
  const query = readQuery(queryBytes("Pi.cell", TYPE.A))!;
  const answers = [{ type: "A", address: "192.0.2.1" } as const];
  expect(writeReply(query, { rcode: 0, answers }, 512).toHex()).toBe(
    "1234 8500 0001 0001 0000 0000  025069 0463656c6c 00 0001 0001  c00c 0001 0001 00000000 0004 c0000201".replaceAll(
      " ",
      "",
    ),
  );
});

test.each([512, 1232, 4096])("a reply is cut to %d bytes, and each SRV record keeps its address", (bytesMax) => {
  const query = readQuery(queryBytes(NAME, TYPE.SRV, bytesMax))!;
  const reply = writeReply(query, zone.answer(query.question!), bytesMax);
  const { isTruncated, answers, additional } = headerOf(reply);
  expect([isTruncated, additional]).toEqual([true, answers + 1]);
  expect(reply.length).toBeWithin(bytesMax - 55, bytesMax + 1);
});

test("a reply that fits is whole", () => {
  const query = readQuery(queryBytes(NAME, TYPE.SRV))!;
  const reply = writeReply(query, zone.answer(query.question!), 0xffff);
  expect(headerOf(reply)).toEqual({ rcode: 0, isTruncated: false, answers: 200, additional: 200 });
});

test.each<[string, Uint8Array, number]>([
  ["no question", changed(4, 0, 0), RCODE.FORMERR],
  ["two questions", changed(4, 0, 2), RCODE.FORMERR],
  ["a name that points to itself", changed(12, 0xc0, 12), RCODE.FORMERR],
  ["a label of 64 bytes", queryBytes(`${"x".repeat(64)}.cell`, TYPE.A), RCODE.FORMERR],
  ["a name of 260 bytes", queryBytes(`${"x.".repeat(127)}cell`, TYPE.A), RCODE.FORMERR],
  ["more records than bytes", changed(10, 0xff, 0xff), RCODE.FORMERR],
  ["two OPT records", Buffer.concat([changed(10, 0, 2), changed(0).subarray(-11)]), RCODE.FORMERR],
  ["an update", changed(2, 5 << 3), RCODE.NOTIMP],
  ["EDNS version 1", changed(-5, 1), RCODE.BADVERS],
  ["the class CHAOS", changed(-12, 3), RCODE.REFUSED],
])("a query with %s is refused", (_, bytes, refusal) => expect(readQuery(bytes)?.refusal).toBe(refusal));

test("a response, and less than a header, get no reply", () => {
  expect([readQuery(changed(2, 0x80)), readQuery(new Uint8Array(11))]).toEqual([undefined, undefined]);
});

test("damaged queries throw nothing, and a refusal is never longer than its query", () => {
  const random = seededRandom(7);
  const below = (end: number): number => Math.floor(random() * end);
  for (let round = 0; round < 3000; round++) {
    const whole = changed(below(45), below(256), below(256));
    const bytes = whole.subarray(0, round % 2 === 0 ? whole.length : below(whole.length));
    const query = readQuery(bytes);
    if (query === undefined) continue;
    const reply = query.refusal === undefined ? zone.answer(query.question!) : { rcode: query.refusal };
    expect(writeReply(query, reply, 512).length).toBeLessThanOrEqual(query.refusal === undefined ? 512 : bytes.length);
  }
});
