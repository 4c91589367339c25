import { expect, test } from "bun:test";
import { isAllowed, parseAccessList } from "../access/access_list.ts";
import { parseForeignName } from "./foreign_name.ts";
import { formatRecord, parseRecord, RECORD_INSTANCES_MAX } from "./service_record.ts";

const [KEY, OTHER] = ["ab", "cd"].map((pair) => `ed25519:${pair.repeat(32)}`) as [string, string];
const INSTANCE = { instance: "hello@1", nodeId: "n", species: "s", release: 1, endpoints: ["tls:192.0.2.7:1"] };

test("a record comes back with its known fields, within its bounds", () => {
  const text = formatRecord({
    instances: new Array(99).fill({ ...INSTANCE, region: "secret" }),
    relays: ["relay:a:1"],
  });
  expect(parseRecord(text)).toEqual({
    instances: new Array(RECORD_INSTANCES_MAX).fill(INSTANCE),
    relays: ["relay:a:1"],
  });
});

test("what is no record is not read", () => {
  const record = (instance: object, format = 1) =>
    JSON.stringify({ format, instances: [{ ...INSTANCE, ...instance }], relays: [] });
  const wrong = [
    record({}, 2),
    record({ instance: "\x1b[2J" }),
    record({ endpoints: "tls" }),
    record({ release: "1" }),
  ];
  expect(["", "null", "[]", ...wrong].filter(parseRecord)).toEqual([]);
});

test("a name with a key is foreign, and one with an instance's number is not", () => {
  expect([`hello@${KEY.toUpperCase()}`, "hello@2", "hello"].map(parseForeignName))
    .toEqual([{ service: "hello", cluster: KEY }, undefined, undefined]);
  expect(() => parseForeignName("hello@ed25519:ab")).toThrow("64 hexadecimal digits");
  expect(() => parseForeignName(`Hello!@${KEY}`)).toThrow("not a valid name");
});

test("a service of another cluster is let in by its key, never by a name or a star", () => {
  const admitted = (...patterns: string[]) =>
    [`trader@${KEY}`, `cell@${KEY}`, `trader@${OTHER}`, "trader"].map((caller) =>
      isAllowed(parseAccessList(patterns), caller)
    );
  expect(admitted("*", "trader", "tr*")).toEqual([false, false, false, true]);
  expect(admitted(KEY)).toEqual([true, true, false, false]);
  expect(admitted(`trader@${KEY}`)).toEqual([true, false, false, false]);
  expect(() => parseAccessList(["ed25519:*"])).toThrow("64 hexadecimal digits");
});
