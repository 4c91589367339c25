import { jsonText, orElse } from "../../base/mod.ts";
import { exampleArguments, wholeType } from "../../schema/json/mod.ts";
import {
  type Definitions,
  describeMethod,
  type Method,
  type Param,
  type Schema,
  type Type,
  TypePrinter,
  unionMembers,
} from "../../schema/mod.ts";
import { isProxyMethod } from "../../service/proxy_protocol/mod.ts";
import { bodyForms } from "../http_mapping/mod.ts";
import type { Control, Field, MethodForm } from "./form_types.ts";

/** The maximum number of fields in a form. An object beyond it, or deeper than `DEPTH_MAX`, is entered as JSON. */
export const FIELDS_MAX = 200;
const DEPTH_MAX = 4;

/** Returns the dashboard's input form for each method that HTTP clients can call. */
export function methodForms({ methods, types }: Schema): MethodForm[] {
  const printer = new TypePrinter(types);
  return Object.entries(methods).filter(([name]) => !isProxyMethod(name)).map(([name, method]) => ({
    name,
    signature: describeMethod(name, method, types),
    doc: docOf(method),
    fields: fieldsOf(method, types, printer),
    bodyField: (method.params.find(({ stream }) => stream) ?? bodyForms(method, types).only)?.name ?? null,
  }));
}

function fieldsOf(method: Method, types: Definitions, printer: TypePrinter): Field[] {
  let left = FIELDS_MAX - method.params.length;
  const fieldOf = (param: Param, outer: readonly Type[]): Field => {
    const type = wholeType(param);
    const kinds = unionMembers(type, types).map(({ kind }) => kind);
    const isOptional = param.optional || param.rest || kinds.includes("undefined");
    const whenEmpty = isOptional ? "left out" : kinds.includes("null") ? "null" : "required";
    const control = controlOf(type, whenEmpty === "required", outer);
    return { name: param.name, type: printer.type(type, ""), doc: docOf(param), whenEmpty, ...control };
  };
  const controlOf = (type: Type, isRequired: boolean, outer: readonly Type[]): Control => {
    const members = unionMembers(type, types).filter(({ kind }) => kind !== "null" && kind !== "undefined");
    const only = members.length === 1 ? members[0] : undefined;
    const kind = only?.kind === "integer" ? "number" : only?.kind;
    if (kind === "string" || kind === "number" || kind === "bigint" || kind === "date") return { kind };
    if (kind === "boolean" && isRequired) return { kind };
    const choices = members.map(choicesOf);
    if (choices.every(({ length }) => length > 0)) return { kind: "choice", choices: choices.flat() };
    if (only?.kind === "object" && only.index === undefined && !outer.includes(only) && outer.length < DEPTH_MAX) {
      const properties = Object.entries(only.properties);
      if (properties.length <= left) {
        left -= properties.length;
        return { kind: "object", fields: properties.map(([name, one]) => fieldOf({ ...one, name }, [...outer, only])) };
      }
    }
    // Leave the example empty if no value can be generated that satisfies the type's constraints.
    const example = orElse(
      () => exampleArguments({ ...method, params: [{ name: "value", type }] }, types)[0],
      undefined,
    );
    return { kind: "json", example: example === undefined ? "" : jsonText(example) };
  };
  return method.params.map((param) => fieldOf(param, []));
}

function choicesOf(type: Type): string[] {
  if (type.kind === "boolean") return ["true", "false"];
  return type.kind === "literal" || type.kind === "bigintLiteral" ? [jsonText(type.value)] : [];
}

function docOf({ doc, deprecated, default: usual }: Method | Param): string {
  return [doc, usual && `Default: ${usual}`, deprecated !== undefined && `Deprecated. ${deprecated}`].filter(Boolean)
    .join("\n");
}
