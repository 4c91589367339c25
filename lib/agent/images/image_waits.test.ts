import { expect, test } from "bun:test";
import { ImageWaits } from "./image_waits.ts";

const IMAGE = { service: "web", reference: "nginx", digest: "sha256:1" };
const ACTIVE = { package: "a", role: "active" } as const;

/** Lets a release wait for an image whose first pulls fail. Returns its block at the start and at each change. */
async function blocksOf(failures: number, removedAfter = Infinity): Promise<{ blocks: unknown[]; pulls: number }> {
  const ended = Promise.withResolvers<void>();
  const blocks: unknown[] = [];
  let pulls = 0;
  const waits: ImageWaits = new ImageWaits({
    missingFor: () => pulls > failures ? undefined : IMAGE,
    pull: () => ++pulls > failures ? Promise.resolve() : Promise.reject(new Error("no route")),
  }, {
    isNeeded: () => pulls < removedAfter,
    tell: () => {},
    settle(_service, _sha256, failure) {
      if (pulls < removedAfter) blocks.push(waits.blockOf("web", ACTIVE));
      if (failure === undefined) ended.resolve();
    },
  }, () => Promise.resolve());
  blocks.push(waits.blockOf("web", ACTIVE));
  await ended.promise;
  return { blocks, pulls };
}

test("a release waits for its image, and two failed pulls are no failure", async () => {
  expect(await blocksOf(2)).toEqual({ blocks: [{}, undefined], pulls: 3 });
});

test("a release shows why its image is missing, and starts when that arrives", async () => {
  expect((await blocksOf(3)).blocks).toEqual([{}, { failure: "its image is missing: no route" }, undefined]);
});

test("the pulls end with the release", async () => {
  expect((await blocksOf(Infinity, 5)).pulls).toBe(5);
});

test("a release waits until all its images are there", async () => {
  const missing = [IMAGE, { ...IMAGE, reference: "php", digest: "sha256:2" }];
  const missingAtEnd = Promise.withResolvers<number>();
  const waits = new ImageWaits(
    { missingFor: () => missing[0], pull: () => Promise.resolve(void missing.shift()) },
    { isNeeded: () => true, tell: () => {}, settle: () => missingAtEnd.resolve(missing.length) },
  );
  expect(waits.blockOf("web", ACTIVE)).toEqual({});
  expect(await missingAtEnd.promise).toBe(0);
});
