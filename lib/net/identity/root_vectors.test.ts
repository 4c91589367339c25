import { expect, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { rootsDocument } from "./testing/root_vectors.ts";
import { createTrust } from "./trust_anchors.ts";

interface Vectors {
  founder: string;
  steps: { name: string; statement: string; refused?: string; holders: string[] }[];
  list: string;
  digest: string;
}

const text = readFileSync(join(import.meta.dir, "../../../docs/vectors/roots.json"), "utf8");
const { founder, steps, list, digest } = JSON.parse(text) as Vectors;

test("roots.json is what the code makes; `make vectors` writes it again", async () => {
  expect(await rootsDocument()).toBe(text);
});

test("the statements lead to the authorities beside them, one by one and as a list", () => {
  const { roots } = createTrust(founder);
  const { roots: whole } = createTrust(founder);
  for (const { name, statement, refused, holders } of steps) {
    expect<unknown>([roots.add(Uint8Array.fromHex(statement)), roots.list.authorities()], name).toEqual([
      refused,
      holders,
    ]);
  }
  whole.replace(Uint8Array.fromHex(list));
  expect([roots.digest(), whole.digest()]).toEqual([digest, digest]);
});

test("an independent reader takes a grant for a certificate that the founder has issued under its own name", () => {
  const grant = new X509Certificate(Uint8Array.fromHex(steps[0]!.statement));
  const root = new X509Certificate(founder);
  expect([grant.ca, grant.subject, grant.verify(root.publicKey)]).toEqual([true, root.subject, true]);
});
