import { expect, test } from "bun:test";
import { finishSchema, type Schema } from "../schema/mod.ts";
import * as t from "../schema/testing/type_builders.ts";
import { generateClient } from "./generate_client.ts";
import type { ReleasedVersion } from "./model/language.ts";
import { languageNamed } from "./languages.ts";

/** Has every kind of name and type that the released versions write differently. */
const SCHEMA: Schema = finishSchema({
  name: "files",
  methods: {
    put: t.method([t.ref("Upload"), t.ref("MarshalAnyJSON")], t.array(t.ref("Tree"))),
    pick: {
      params: [{ name: "jsonableMap", type: t.union(t.string, t.ref("Tree")) }],
      result: t.tuple([t.date, t.bigint]),
    },
    greet: {
      ...t.method([t.stringOf({ pattern: "a\u202eb" })], t.object({ "": t.number })),
      doc: "Greets \u202bAnn \u202c",
    },
  },
  types: t.definitions({
    Upload: t.object({ bytes: t.bytes, str: t.string, list: t.array(t.number) }),
    MarshalAnyJSON: t.object({ Upload: t.ref("Upload"), flags: t.map(t.boolean, t.string) }),
    Tree: t.object({ children: t.map(t.number, t.ref("Tree")), kind: t.union(t.literal("a"), t.literal("b")) }),
  }),
});

// The hashes come from the released versions' clients, and never change. A generator keeps its earlier output under
// `asVersion`.
test.each<[string, ReleasedVersion, string]>([
  ["python", "0.1.0", "a7ee3aeab5fe67b2"],
  ["python", "0.2.0", "a853e857de4154a2"],
  ["go", "0.1.0", "f2d379d510d3211e"],
  ["go", "0.2.0", "e9a4899e7ae71946"],
  ["typescript", "0.1.0", "d595206159ad411e"],
  ["typescript", "0.2.0", "d595206159ad411e"],
  ["rust", "0.1.0", "41212bea58720235"],
  ["rust", "0.2.0", "6c8f75e7d6dd48bf"],
  ["java", "0.1.0", "5009c97ede745bef"],
  ["java", "0.2.0", "9f461c72564faefc"],
  ["c", "0.1.0", "4b1a80971e641b5c"],
  ["c", "0.2.0", "b6cd7b6babf539dc"],
])("the %s client of Cell %s is reproduced, apart from its runtime", (name, version, hash) => {
  const language = languageNamed(name)!;
  const { text } = generateClient(SCHEMA, language, undefined, version);
  const rest = text.replace(language.runtimeIn(text), "");
  expect(Bun.SHA256.hash(language.comparable?.(rest) ?? rest, "hex")).toStartWith(hash);
});
