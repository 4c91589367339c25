import type { Definitions, Method, Type } from "./schema.ts";

/** The one argument of a macro. */
export interface MacroInput {
  /** The name of the tagged type. */
  name: string;
  /** The tagged type, with the properties that earlier macros added. */
  type: Extract<Type, { kind: "object" }>;
  /** The named types that `type` refers to, and the tagged type itself with its description. */
  types: Definitions;
  /** The `name=text` pairs of the tag. */
  options: { [name: string]: string };
}

/** The result of a macro. */
export interface MacroAnswer {
  /** Properties to add, by name, each as the text of a TypeScript type. */
  properties?: { [name: string]: string };
  /** The texts of files to write, by path below the project's folder. */
  files?: { [path: string]: string };
}

const STRING: Type = { kind: "string" };
const UNKNOWN: Type = { kind: "unknown" };
const TEXTS: Type = { kind: "object", properties: {}, index: STRING };

/**
 * The signature of every macro. Type descriptions are passed as `unknown`, so a new kind of type changes no macro's
 * fingerprint. The result has an index signature, so that a misspelt field is not dropped and the caller can report it.
 */
export const MACRO_SIGNATURE: Pick<Method, "params" | "result" | "macro"> = {
  params: [{
    name: "input",
    type: {
      kind: "object",
      properties: {
        name: { type: STRING },
        type: { type: UNKNOWN },
        types: { type: { kind: "object", properties: {}, index: UNKNOWN } },
        options: { type: TEXTS },
      },
    },
  }],
  result: {
    kind: "object",
    properties: { properties: { type: TEXTS, optional: true }, files: { type: TEXTS, optional: true } },
    index: UNKNOWN,
  },
  macro: true,
};
