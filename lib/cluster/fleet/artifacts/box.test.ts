import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SEALED_FILE_BYTES_MAX } from "../../mod.ts";
import { ENVIRONMENT_BYTES_MAX } from "../../../project/package/format/package_limits.ts";
import { Box, type Reader, READERS_MAX } from "./box.ts";
import { SealKey, WRAPPED_BYTES } from "./seal_key.ts";
import { asBox } from "./shelf.ts";

const [ann, bob] = [new SealKey(), new SealKey()];
const reader = (name: string, { publicKey }: SealKey): Reader => ({ id: name, name, sealKey: publicKey });

test("the public key is that of RFC 7748, section 6.1", () => {
  const key = new SealKey(Uint8Array.fromHex("77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a"));
  expect(key.publicKey.toHex()).toBe("8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a");
});

test("a node's key is made once, closed to others, and refused when it is damaged", () => {
  const folder = mkdtempSync(join(tmpdir(), "cell-seal-"));
  try {
    expect(SealKey.load(folder).publicKey).toEqual(SealKey.load(folder).publicKey);
    expect(statSync(join(folder, "seal.key")).mode & 0o777).toBe(0o600);
    writeFileSync(join(folder, "seal.key"), "short");
    expect(() => SealKey.load(folder)).toThrow("expected 32 bytes, found 5. Move it away");
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test.each(["", "hunter2", "\ufeffgrüße\r\n🔑 ", "x".repeat(100_000)])(
  "a box opens for its readers only: %#",
  async (text) => {
    const box = Box.decode((await Box.seal("hello", text, [reader("ann", ann)])).encode());
    expect(box.open(ann)).toBe(text);
    expect(box.open(bob)).toBeUndefined();
  },
);

test("neither the id nor the size of a box tells two passwords apart", async () => {
  const boxes = await Promise.all(["a", "a", "a".repeat(60)].map((text) => Box.seal("hello", text, [])));
  expect(new Set(boxes.map(({ id }) => id)).size).toBe(3);
  expect(new Set(boxes.map((box) => box.encode().length)).size).toBe(1);
});

test("only a reader can add a reader, and the id stays", async () => {
  const box = await Box.seal("hello", "hunter2", [reader("ann", ann)]);
  expect(box.shareWith(reader("bob", bob), bob)).toBe(false);
  expect(box.shareWith(reader("bob", bob), ann)).toBe(true);
  expect(asBox(box.encode(), box.id)?.open(bob)).toBe("hunter2");
});

test("a box with any byte changed or cut off gives the right text or none", async () => {
  const box = await Box.seal("hello", "hunter2", [reader("ann", ann)]);
  const bytes = box.encode();
  for (let at = 0; at < bytes.length; at++) {
    expect([undefined, "hunter2"]).toContain(asBox(bytes.with(at, bytes[at]! ^ 1), box.id)?.open(ann));
    expect(asBox(bytes.subarray(0, at), box.id)).toBeUndefined();
  }
});

test("a damaged grant gives way to one that opens, and never the other way round", async () => {
  const sound = await Box.seal("hello", "hunter2", [reader("ann", ann)]);
  const bytes = sound.encode();
  const damaged = Box.decode(bytes.with(-1, bytes.at(-1)! ^ 1));
  expect(sound.merge(damaged, ann)).toBe(false);
  expect(damaged.merge(sound, ann)).toBe(true);
  expect([sound.open(ann), damaged.open(ann)]).toEqual(["hunter2", "hunter2"]);
});

test("nothing is sealed for a key that everybody could open", async () => {
  const box = await Box.seal("hello", "hunter2", [{ id: "eve", name: "eve", sealKey: new Uint8Array(32) }]);
  expect(box.readers).toEqual([]);
});

test("the largest text with the most readers fits into a box", () => {
  expect(ENVIRONMENT_BYTES_MAX + 1024 + READERS_MAX * (2 * 129 + 32 + WRAPPED_BYTES)).toBeLessThan(
    SEALED_FILE_BYTES_MAX,
  );
});
