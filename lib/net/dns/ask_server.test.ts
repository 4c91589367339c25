import { expect, test } from "bun:test";
import { readReply } from "./ask_server.ts";
import { RCODE, readQuery, TYPE, writeQuery, writeReply } from "./dns_message.ts";

const QUERY = writeQuery(7, ["Edge", "example", "com"], TYPE.NS);
const answers = [{ type: "NS", target: ["ns\x1b", "example", "com"] }, {
  type: "AAAA",
  address: "2001:db8::1",
}] as const;
const REPLY = writeReply(readQuery(QUERY)!, { rcode: RCODE.NOERROR, answers }, 512);

test("names are read through their pointers, without control characters", () => {
  expect(readReply(REPLY, 7)?.records).toEqual([
    { name: "edge.example.com", type: TYPE.NS, value: "ns?.example.com" },
    { name: "edge.example.com", type: TYPE.AAAA, value: "2001:db8::1" },
  ]);
});

test("a reply to another query, one that is cut off, and one with a loop of pointers are refused", () => {
  expect(readReply(REPLY, 8)).toBeUndefined();
  for (let length = 0; length < REPLY.length; length++) expect(readReply(REPLY.slice(0, length), 7)).toBeUndefined();
  expect(readReply(REPLY.with(QUERY.length + 1, QUERY.length), 7)).toBeUndefined();
});
