/** The schema of the client `vectors`: a method for each type of the golden vectors, and for types that are hard to spell. */
import { seededRandom } from "../../../../lib/base/mod.ts";
import refusedFile from "../../../../docs/vectors/refused.json" with { type: "json" };
import valuesFile from "../../../../docs/vectors/values.json" with { type: "json" };
import { type Definitions, finishSchema, type Param, type Schema, type Type } from "../../../../lib/schema/mod.ts";
import { TypeGenerator } from "../../../../lib/schema/testing/random_type.ts";
import * as t from "../../../../lib/schema/testing/type_builders.ts";

/** An entry of values.json or refused.json. */
export interface Vector {
  readonly name: string;
  readonly type: Type;
  readonly types?: Definitions;
  readonly bytes: string;
  readonly alsoReads?: readonly string[];
  readonly error?: string;
}

/** Values, with the bytes that they are written as. */
export const VALUES = valuesFile.values as unknown as Vector[];
/** Bytes that a reader refuses. */
export const REFUSED = refusedFile.refused as unknown as Vector[];
/** Lists of arguments. The one at index N is for the method `argumentsN`. */
export const ARGUMENTS = valuesFile.arguments as unknown as { name: string; params: Param[]; bytes: string }[];

const nullable = (type: Type): Type => t.union(type, t.nothing);
const bigintLiteral = (value: string): Type => ({ kind: "bigintLiteral", value });

const ODD_DEFINITIONS = t.definitions({
  Expression: t.union(
    t.number,
    t.object({ op: t.literal("+"), left: t.ref("Expression"), right: t.ref("Expression") }),
    t.object({ op: t.union(t.literal("-"), t.literal("!")), of: nullable(t.ref("Expression")) }),
  ),
  Chain: t.tuple([t.string, nullable(t.ref("Chain"))]),
  Branches: t.record(nullable(t.ref("Branches"))),
  Ping: t.object({ "pong?": t.ref("Pong") }),
  Pong: t.object({ "ping?": nullable(t.ref("Ping")) }),
});

const RANDOM_TYPES = 60;

/** With SEED=N in the environment, types by chance. Each has named types of its own. */
function randomTypes(seed: string | undefined): { name: string; type: Type; types: Definitions }[] {
  if (seed === undefined) return [];
  const generator = new TypeGenerator(seededRandom(Number(seed)));
  return Array.from({ length: RANDOM_TYPES }, (_, index) => {
    const text = JSON.stringify(generator.next()).replace(
      /("kind":"ref","name":"|"(?=[ABC]":\{"type"))/g,
      `$1R${index}`,
    );
    return { name: `random type ${index}`, ...JSON.parse(text) };
  });
}

const RANDOM = randomTypes(process.env["SEED"]);

/** Types that the vectors lack, by what is odd about them. */
export const ODD_TYPES: Readonly<Record<string, Type>> = {
  ...Object.fromEntries(RANDOM.map(({ name, type }) => [name, type])),
  "a union that holds itself": t.ref("Expression"),
  "a tuple that holds itself": t.ref("Chain"),
  "a record that holds itself": t.ref("Branches"),
  "two objects that hold each other": t.ref("Ping"),
  "an empty object": t.object({}),
  "an empty tuple": t.tuple([]),
  "absent, null or both": t.object({
    "a?": t.string,
    b: nullable(t.bytes),
    "c?": nullable(t.array(t.number)),
    "d?": t.nothing,
    "e?": t.literal("on"),
    "f?": nullable(t.bigint),
  }),
  "optional elements": t.tuple([t.optional(nullable(t.string)), t.optional(t.date)]),
  "lists of what may be null": t.array(nullable(t.array(nullable(t.integer("u8"))))),
  "a list of literals": t.array(t.literal(true)),
  "a list of u8, which is no bytes": t.array(t.integer("u8")),
  "a literal beside a number": t.union(t.literal("auto"), t.literal(2.5), t.integer("u8"), t.literal(false)),
  "bigint literals beside numbers": t.union(bigintLiteral("18446744073709551615"), bigintLiteral("-1"), t.literal(7)),
  "keys that are bigints": t.map(t.bigint, t.boolean),
  "keys that are booleans": t.map(t.boolean, t.string),
  "keys that are literals": t.map(t.union(t.literal("a"), t.literal("b")), t.number),
  "keys of two types": t.map(t.union(t.string, t.number), t.string),
  "a long tuple": t.tuple(Array(17).fill(t.boolean)),
  "a wide object": t.object(Object.fromEntries(Array.from({ length: 20 }, (_, index) => [`p${index}?`, t.number]))),
};

const DISTINCT = [
  ...new Set(
    [...[...VALUES, ...REFUSED].map(({ type }) => type), ...Object.values(ODD_TYPES)].map((type) =>
      JSON.stringify(type)
    ),
  ),
];

/** The name of the method that takes and gives a type. */
export function methodFor(type: Type): string {
  return `echo${DISTINCT.indexOf(JSON.stringify(type))}`;
}

/** The schema. Only scripted servers have it. */
export const VECTORS_SCHEMA: Schema = finishSchema({
  name: "vectors",
  methods: Object.fromEntries([
    ...DISTINCT.map((text) => JSON.parse(text) as Type).map((type) => [methodFor(type), t.method([type], type)]),
    ...ARGUMENTS.map(({ params }, index) => [`arguments${index}`, { params, result: t.undefinedType }]),
  ]),
  types: Object.assign({}, ODD_DEFINITIONS, ...[...VALUES, ...REFUSED, ...RANDOM].map(({ types }) => types)),
});
