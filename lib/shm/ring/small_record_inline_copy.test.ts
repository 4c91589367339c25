import { expect, test } from "bun:test";
import { RING_BYTES_INITIAL, Word } from "../memory/layout.ts";
import { COPY_BYTES_MAX } from "./small_record_inline_copy.ts";
import { withAtomics } from "../testing/atomics_hook.ts";
import { RingPair } from "../testing/ring_pair.ts";

/** Receives one record, whose bytes the pair checks, and says where it was read. */
function receive(pair: RingPair): string {
  let from = "nowhere";
  pair.onRange = (bytes) => from = bytes.buffer === pair.buffer ? "ring" : "copy";
  pair.receive(1);
  return from;
}

test("a record that comes alone is read from its copy, up to the size that a copy has", () => {
  for (const position of [0, 2 ** 27, -RING_BYTES_INITIAL]) {
    const pair = new RingPair({ position });
    for (let length = 1; length <= COPY_BYTES_MAX + 8; length++) {
      pair.send(length);
      expect(receive(pair)).toBe(length <= COPY_BYTES_MAX ? "copy" : "ring");
    }
    pair.drain();
  }
});

test("a record is read from the ring when the copy is of a later one", () => {
  const pair = new RingPair();
  pair.send(30);
  pair.send(30);
  expect(receive(pair)).toBe("ring");
  pair.drain();
});

test("a copy that is overwritten while it is read is not delivered", () => {
  const pair = new RingPair();
  pair.send(30);
  let isOverwritten = false;
  const from = withAtomics((_operation, index, perform) => {
    const result = perform();
    if (index === Word.stamp && !isOverwritten) {
      isOverwritten = true;
      pair.send(30);
    }
    return result;
  }, () => receive(pair));
  expect(from).toBe("ring");
  pair.drain();
});

test("a stamp does not outlast the next publication: it would fit again when the positions come round", () => {
  const pair = new RingPair();
  pair.send(30);
  pair.send(COPY_BYTES_MAX + 1);
  expect(pair.words[Word.stamp]).toBe(0);
});

test("the records of a producer that makes no copies are read from the ring, also where the position is 0", () => {
  const pair = new RingPair({ position: -8 });
  pair.data().set([4, 0, 0, 0, 0, 1, 2, 3], RING_BYTES_INITIAL - 8);
  pair.words[Word.tail] = 0;
  expect(receive(pair)).toBe("ring");
});
