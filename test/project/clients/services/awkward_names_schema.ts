/** The schema of the client `names`: names, literals and descriptions that break a careless generator. */
import { finishSchema, type Schema, type Type } from "../../../../lib/schema/mod.ts";
import * as t from "../../../../lib/schema/testing/type_builders.ts";

/** Keywords of the six languages, and names that a client, its runtime or a standard header may use. */
const TAKEN = ("class def None type func range self Self fn match crate async await int long new null this default " +
  "struct errno NULL bool close connect client call ctx err error result args value options timeout withTimeout " +
  "toString hashCode getClass wait notify clone drop free then constructor str list string len object").split(" ");

/** Names that become equal, and names that begin as few identifiers may. */
const ALIKE = ["userId", "user_id", "UserID", "greet", "greetAsync", "_", "__init__", "$", "$ref", "_1"];

/** Text that is no identifier, or ends a string or a comment. */
const FOREIGN = [
  ...["", " ", "1st", "content-type", "größe", "名前", "Ωmega", "ﬁle", "file", "é", "e\u0301", "İ", "🦑", "𝒳", "𠀀"],
  ...[
    '"',
    "'''",
    '"""',
    "\\",
    "a\nb",
    "a\0b",
    "*/",
    "/*",
    "??/",
    "\\u000a",
    "${x}",
    "`",
    "{0}",
    "%s",
    "\u202e",
    "\ufeff",
  ],
];

const DOC = "Ends */ or /* or \"\"\" or ''' or \\u000a \\N{x} C:\\users <b> & [link] {@code ??/\n" +
  "```\nnot code\n```\n    indented\n\u202eturned \0 \ufeff größe \u2028 type: ignore\n@param nothing\ngo:build x \\";

const TYPE_NAMES = ("String Object List Map Error Result Option Vec Box Value Any Maybe Client NamesClient CellError " +
  "Iterator Self None Date Promise Record Stream Connection Reader Writer Override Exception Context class size_t " +
  "user_id UserId größe 名前").split(" ").concat("1st", "a b", "*/");

const objectOf = (names: readonly string[], isOptional = false): Type => ({
  kind: "object",
  properties: Object.fromEntries(
    names.map((name) => [name, { type: t.string, ...(isOptional ? { optional: true as const } : {}) }]),
  ),
});
const echo = (type: Type) => t.method([type], type);
const ALL = [...TAKEN, ...ALIKE, ...FOREIGN];
const about = { doc: DOC, deprecated: DOC };

/** The schema. Only scripted servers have it. */
export const NAMES_SCHEMA: Schema = finishSchema({
  name: "names",
  doc: DOC,
  methods: {
    ...Object.fromEntries([...TAKEN, ...ALIKE].map((name) => [name, t.method([{ type: t.string }], t.string)])),
    properties: echo(objectOf(ALL)),
    optionalProperties: echo(objectOf(ALL, true)),
    keywords: echo(objectOf([...TAKEN, "userId", "user_id", "größe"])),
    literals: echo(t.array(t.union(...ALL.map(t.literal)))),
    tags: echo(t.array(t.union(...[...ALIKE, ...FOREIGN, "Self"].map((tag) => t.object({ '"\n': t.literal(tag) }))))),
    types: echo(t.tuple(TYPE_NAMES.map(t.ref))),
    parameters: {
      params: ALL.filter((name) => name !== "").map((name) => ({ name, type: t.string })),
      result: t.string,
    },
    described: { ...about, params: [{ ...about, name: "it", type: t.ref("Described") }], result: t.ref("Described") },
  },
  types: {
    ...t.definitions(Object.fromEntries(TYPE_NAMES.map((name, index) => [name, objectOf([`p${index}`])]))),
    Described: { ...about, type: { kind: "object", properties: { it: { ...about, type: t.string } } } },
  },
});
