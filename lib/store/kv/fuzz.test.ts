import { expect, test } from "bun:test";
import { SOAK_LIMIT_MS, soakSize } from "../../base/testing/mod.ts";
import { forEachSeed, Random } from "../../base/sim/mod.ts";
import { decodeAnswer, encodeAnswer, encodeCommand, KeyValueStore } from "./mod.ts";
import { checkpointBytes } from "./testing/checkpoint_bytes.ts";
import { RandomCommands } from "./testing/random_commands.ts";

const SEEDS = soakSize(20, 2_000);
const COMMANDS = 500;

test("no bytes make a store throw, and two stores take them in the same way", () => {
  forEachSeed({ file: import.meta.path, test: "no bytes", count: SEEDS }, (seed) => {
    const chance = new Random(seed);
    const commands = new RandomCommands(chance, () => []);
    const one = new KeyValueStore();
    const other = new KeyValueStore();
    for (let index = 1; index <= COMMANDS; index++) {
      const bytes = damaged(chance, encodeCommand(commands.next()));
      const answer = one.apply(index, bytes);
      expect(other.apply(index, bytes)).toEqual(answer);
      if (answer.kind === "too_new") throw new Error("the version was left alone");
      expect(decodeAnswer(encodeAnswer(answer))).toEqual(answer);
    }
    expect(checkpointBytes(other)).toEqual(checkpointBytes(one));
  });
}, SOAK_LIMIT_MS);

/** The version stays as it is, or is an old one. */
function damaged(chance: Random, bytes: Uint8Array): Uint8Array {
  if (chance.withProbability(0.01)) return new Uint8Array(chance.integer(0, 3));
  const copy = bytes.slice(0, chance.withProbability(0.1) ? chance.integer(1, bytes.length) : bytes.length);
  for (let count = chance.integer(0, 3); count > 0 && copy.length > 1; count--) {
    copy[chance.integer(1, copy.length - 1)] = chance.withProbability(0.5)
      ? chance.integer(0, 5)
      : chance.integer(0, 255);
  }
  return copy;
}
