import { expect, test } from "bun:test";
import { isDeepStrictEqual } from "node:util";
import { CellError, GrowableBuffer, seededRandom } from "../../base/mod.ts";
import { propertySeeds } from "../../base/testing/mod.ts";
import { randomMixedObject } from "../testing/random_mixed_object.ts";
import { TypeGenerator } from "../testing/random_type.ts";
import { randomValue } from "../random/random_value.ts";
import { array, nothing, object, optional, string, tuple, union } from "../testing/type_builders.ts";
import { unionPlan } from "../unions/union_plan.ts";
import { type Codec, compileCodec } from "./mod.ts";

const SEEDS = propertySeeds();
const TYPES_PER_SEED = 200;
const VALUES_PER_TYPE = 20;

/** What arrives of a value; undefined if it is refused. */
function arrived(codec: Codec, value: unknown): unknown {
  const writer = new GrowableBuffer();
  try {
    codec.encode(value, writer);
  } catch (error) {
    if (error instanceof CellError) return undefined;
    throw error;
  }
  return codec.decode(writer.bytes, 0, writer.length);
}

for (const seed of SEEDS) {
  test(`no value of a union whose members begin alike is read as another member (seed ${seed})`, () => {
    const random = seededRandom(seed);
    const generator = new TypeGenerator(random);
    for (let count = 0; count < TYPES_PER_SEED; count++) {
      const type = generator.alike();
      const codec = compileCodec(type, {}, "value");
      for (let index = 0; index < VALUES_PER_TYPE; index++) {
        const value = randomValue(type, {}, random);
        const writer = new GrowableBuffer();
        codec.encode(value, writer);
        const back = codec.decode(writer.bytes, 0, writer.length);
        if (!isDeepStrictEqual(back, value)) {
          expect.unreachable(`${JSON.stringify(type)}: ${Bun.inspect(value)} came back as ${Bun.inspect(back)}`);
        }
      }
    }
  });

  test(`an object with properties of two members is refused or arrives with all of them (seed ${seed})`, () => {
    const random = seededRandom(seed);
    const generator = new TypeGenerator(random);
    const outcomes = { whole: 0, refused: 0 };
    for (let count = 0; count < TYPES_PER_SEED; count++) {
      const type = generator.alike();
      // A common tag decides alone.
      if (unionPlan(type, {}).maps === undefined) continue;
      const codec = compileCodec(type, {}, "value");
      for (let index = 0; index < VALUES_PER_TYPE; index++) {
        const mixed = randomMixedObject(type, {}, random);
        if (mixed === undefined) continue;
        const back = arrived(codec, mixed);
        outcomes[back === undefined ? "refused" : "whole"]++;
        const lost = Object.keys(mixed).filter((name) => back !== undefined && !Object.hasOwn(back as object, name));
        if (lost.length > 0) {
          expect.unreachable(`${JSON.stringify(type)}: ${Bun.inspect(mixed)} came back without ${lost.join()}`);
        }
      }
    }
    expect(outcomes.whole).toBeGreaterThan(VALUES_PER_TYPE);
    expect(outcomes.refused).toBeGreaterThan(VALUES_PER_TYPE);
  });
}

test("null inside of a member is not taken for an absent property of another one", () => {
  const text = array(object({ "b?": string }));
  const textOrNull = array(object({ "b?": union(string, nothing) }));
  const elements = [array(tuple([optional(string)])), array(tuple([optional(union(string, nothing))]))];
  for (const [type, value] of [[union(text, textOrNull), [{ b: null }]], [union(...elements), [[null]]]] as const) {
    expect(arrived(compileCodec(type, {}, "value"), value)).toEqual(value);
  }
  const other = array(object({ "a?": string, "b?": union(string, nothing) }));
  expect(() => unionPlan(union(array(object({ "a?": union(string, nothing), "b?": string })), other), {})).toThrow(
    "cannot tell",
  );
});
