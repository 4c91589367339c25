/** The bytes of queries, and the header of a reply. `test/gateway/third_party/dns.story.ts` has dig read whole replies. */

/** A query with the id 0x1234 that asks for recursion; with EDNS if `payloadBytes` is given. */
export function queryBytes(name: string, type: number, payloadBytes?: number): Buffer {
  const labels = name.split(".").map((label) => Buffer.from([label.length, ...Buffer.from(label)]));
  const opt = payloadBytes === undefined ? [] : [0, 0, 41, payloadBytes >> 8, payloadBytes & 0xff, 0, 0, 0, 0, 0, 0];
  const header = Buffer.from([0x12, 0x34, 1, 0, 0, 1, 0, 0, 0, 0, 0, Number(opt.length > 0)]);
  return Buffer.concat([header, ...labels, Buffer.from([0, type >> 8, type & 0xff, 0, 1, ...opt])]);
}

/** The fields of a reply's header. */
export function headerOf(
  reply: Uint8Array,
): { rcode: number; isTruncated: boolean; answers: number; additional: number } {
  const bytes = Buffer.from(reply);
  return {
    rcode: bytes[3]! & 0xf,
    isTruncated: (bytes[2]! & 2) !== 0,
    answers: bytes.readUInt16BE(6),
    additional: bytes.readUInt16BE(10),
  };
}
