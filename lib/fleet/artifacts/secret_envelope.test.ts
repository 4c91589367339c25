import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SEALED_FILE_BYTES_MAX } from "../../cluster/peer_api/peer_methods.ts";
import { ENVIRONMENT_BYTES_MAX } from "../../package/format/package_limits.ts";
import { Envelope, type Reader, READERS_MAX } from "./secret_envelope.ts";
import { SealKey, WRAPPED_BYTES } from "./node_seal_key.ts";
import { asEnvelope } from "./secret_envelope_store.ts";

const ann = new SealKey();
const bob = new SealKey();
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
  "an envelope opens for its readers only: %#",
  async (text) => {
    const envelope = Envelope.decode((await Envelope.seal("hello", text, [reader("ann", ann)])).encode());
    expect(envelope.open(ann)).toBe(text);
    expect(envelope.open(bob)).toBeUndefined();
  },
);

test("neither the id nor the size of an envelope tells two passwords apart", async () => {
  const envelopes = await Promise.all(["a", "a", "a".repeat(60)].map((text) => Envelope.seal("hello", text, [])));
  expect(new Set(envelopes.map(({ id }) => id)).size).toBe(3);
  expect(new Set(envelopes.map((envelope) => envelope.encode().length)).size).toBe(1);
});

test("only a reader can add a reader, and the id stays", async () => {
  const envelope = await Envelope.seal("hello", "hunter2", [reader("ann", ann)]);
  expect(envelope.shareWith(reader("bob", bob), bob)).toBe(false);
  expect(envelope.shareWith(reader("bob", bob), ann)).toBe(true);
  expect(asEnvelope(envelope.encode(), envelope.id)?.open(bob)).toBe("hunter2");
});

test("an envelope with any byte changed or cut off gives the right text or none", async () => {
  const envelope = await Envelope.seal("hello", "hunter2", [reader("ann", ann)]);
  const bytes = envelope.encode();
  for (let at = 0; at < bytes.length; at++) {
    expect([undefined, "hunter2"]).toContain(asEnvelope(bytes.with(at, bytes[at]! ^ 1), envelope.id)?.open(ann));
    expect(asEnvelope(bytes.subarray(0, at), envelope.id)).toBeUndefined();
  }
});

test("a damaged grant gives way to one that opens, and never the other way round", async () => {
  const sound = await Envelope.seal("hello", "hunter2", [reader("ann", ann)]);
  const bytes = sound.encode();
  const damaged = Envelope.decode(bytes.with(-1, bytes.at(-1)! ^ 1));
  expect(sound.merge(damaged, ann)).toBe(false);
  expect(damaged.merge(sound, ann)).toBe(true);
  expect([sound.open(ann), damaged.open(ann)]).toEqual(["hunter2", "hunter2"]);
});

test("nothing is sealed for a key that everybody could open", async () => {
  const envelope = await Envelope.seal("hello", "hunter2", [{ id: "eve", name: "eve", sealKey: new Uint8Array(32) }]);
  expect(envelope.readers).toEqual([]);
});

test("the largest text with the most readers fits into an envelope", () => {
  expect(ENVIRONMENT_BYTES_MAX + 1024 + READERS_MAX * (2 * 129 + 32 + WRAPPED_BYTES)).toBeLessThan(
    SEALED_FILE_BYTES_MAX,
  );
});
