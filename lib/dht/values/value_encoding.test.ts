import { expect, test } from "bun:test";
import { seededRandom } from "../../base/mod.ts";
import { RUN_SEED } from "../../base/testing/mod.ts";
import { VALUE_BYTES_MAX } from "../core/mod.ts";
import { CRYPTOGRAPHY } from "../network/item_signing.ts";
import { decodeValue, encodeValue, LARGE_VALUE_BYTES_MAX, TOMBSTONE } from "./value_encoding.ts";

function from(chunks: readonly string[]) {
  const byHash = new Map(chunks.map((chunk) => [CRYPTOGRAPHY.sha1(chunk), chunk]));
  return async (hashes: readonly string[]) => hashes.map((hash) => byHash.get(hash));
}

const random = seededRandom(RUN_SEED);
const noise = (length: number) => new Uint8Array(length).map(() => random() * 256);

test("a value comes back as what it was, whatever its length", async () => {
  const texts = ["", "\ufeffgrüße 🌍", TOMBSTONE, "x".repeat(996), "ü".repeat(499), "x".repeat(50_000)];
  const bytes = [
    new Uint8Array(),
    Uint8Array.of(104, 105),
    new Uint8Array(990),
    noise(996),
    noise(997),
    noise(44 * 996),
  ];
  for (const value of [...texts, ...bytes, noise(44 * 996 + 1), noise(LARGE_VALUE_BYTES_MAX)]) {
    const { root, chunks } = encodeValue(value, false);
    expect([root, ...chunks].every(({ length }) => length <= VALUE_BYTES_MAX)).toBe(true);
    expect(await decodeValue(root, from(chunks))).toEqual(value);
  }
});

test("996 bytes of text are one plain item, and more are refused as a single one", () => {
  expect(encodeValue("x".repeat(996), true)).toEqual({ root: `996:${"x".repeat(996)}`, chunks: [] });
  expect(() => encodeValue("x".repeat(997), true)).toThrow(/996 bytes of text.* this has 997/);
  expect(() => encodeValue(noise(LARGE_VALUE_BYTES_MAX + 1), false)).toThrow("expected at most 262144 bytes");
});

test("a missing chunk and an index that lies are errors, and a foreign structure is its bencoding", async () => {
  const { root, chunks } = encodeValue(noise(3_000), false);
  await expect(decodeValue(root, from(chunks.slice(1)))).rejects.toThrow("1 of 4 chunks were not found");
  await expect(decodeValue(root.replace("6:levelsi1e", "6:levelsi9e"), from(chunks))).rejects.toMatchObject({
    code: "DATA_LOSS",
  });
  await expect(decodeValue(root.replace("6:levelsi1e", "6:levelsi0e"), from(chunks))).rejects.toThrow(
    "do not match its index",
  );
  expect(await decodeValue("li1ee", from([]))).toEqual(new TextEncoder().encode("li1ee"));
});
