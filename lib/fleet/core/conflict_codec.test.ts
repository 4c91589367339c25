import { expect, test } from "bun:test";
import { ByteReader, ByteWriter, ifWellFormed } from "../../base/mod.ts";
import { forEachFixedSeed, mutateBytes, seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { readConflict, readKind, writeConflict, writeKind } from "./conflict_codec.ts";
import { SAMPLE_CONFLICT, SAMPLE_EXTENSION, SAMPLE_SECRET, SAMPLE_SIZE } from "./testing/sample_records.ts";

type Body = ReturnType<typeof readConflict>;

const SEEDS = seedCount(500, 20_000, 1_000_000);
const APP = { service: "hello", app: "shop", isPending: true, life: 1, deploy: 2, step: 3, release: 4 };
const SITE = { service: "hello", host: "shop.internal", path: "/", methods: "/api", sinceMs: 1 };
const BODIES: readonly Body[] = [
  SAMPLE_CONFLICT,
  SAMPLE_EXTENSION,
  SAMPLE_SECRET,
  { kind: "app", ...APP, sizing: undefined },
  { kind: "site", ...SITE, isKept: true, isWithdrawn: false },
];

function encode(body: Body): Uint8Array {
  const writer = new ByteWriter();
  writeKind(writer, body.kind);
  writeConflict(writer, body);
  return writer.finish();
}

/** Returns undefined for a malformed body, and for one of another kind. */
function decode(bytes: Uint8Array): Body | undefined {
  return ifWellFormed(() => {
    const reader = new ByteReader(bytes);
    const kind = readKind(reader);
    return kind === "code-conflict" || kind === "size-conflict" ? readConflict(reader, kind) : undefined;
  });
}

test.each([...BODIES])("a record of the kind $kind reads back", (body) => {
  expect(decode(encode(body))).toEqual(body);
});

test("an odd conflict is malformed, or is a record that reads back", async () => {
  const encoded = [...BODIES, { kind: "app" as const, ...APP, sizing: SAMPLE_SIZE }].map(encode);
  await forEachFixedSeed(SEEDS, (random) => {
    const body = decode(mutateBytes(random.pick(encoded), random));
    if (body !== undefined) expect(decode(encode(body))).toEqual(body);
  });
}, SOAK_LIMIT_MS);
