import { expect, test } from "bun:test";
import { MIB } from "../../base/mod.ts";
import { GROWTH_BYTES_MIN, TransferGarbage, YOUNG_BYTES } from "./transfer_garbage.ts";

test.each([
  { liveBytes: MIB, survivingBytes: 0, expected: 0 },
  { liveBytes: MIB, survivingBytes: GROWTH_BYTES_MIN / 10, expected: 4 },
  { liveBytes: 4 * GROWTH_BYTES_MIN, survivingBytes: GROWTH_BYTES_MIN / 10, expected: 2 },
])("only surviving buffers cause full collections: %j", ({ liveBytes, survivingBytes, expected }) => {
  let heapBytes = liveBytes;
  let collections = 0;
  const garbage = new TransferGarbage({
    collectYoung: () => heapBytes += Math.ceil(survivingBytes),
    collectAll: () => (collections++, heapBytes = liveBytes),
  });
  for (let piece = 0; piece < 90; piece++) garbage.count(YOUNG_BYTES / 2);
  expect(collections).toBe(expected);
});
