/** The fields of a form, and the JSON that their texts stand for. */
import type { Field, MethodForm } from "../form_types.ts";
import { h, type Shape } from "./virtual_dom.ts";

/** The values that the user entered, by field id. A checked box has "true". */
export type Drafts = ReadonlyMap<string, string>;

const PLAIN = { autocapitalize: "off", autocomplete: "off", spellcheck: "false" };
const INPUTS = {
  string: PLAIN,
  number: { type: "number", step: "any" },
  bigint: { ...PLAIN, pattern: "-?[0-9]+" },
  date: { type: "datetime-local", step: 1 },
};

/** Returns a field's id. It includes the kind, so that a field whose kind changes does not send its hidden old text. */
export function idOf({ name, kind }: Field, outerId: string): string {
  return `${outerId}/${encodeURIComponent(name)}:${kind}`;
}

function textOf(field: Field, id: string, drafts: Drafts): string {
  const draft = drafts.get(id);
  const isRequired = field.whenEmpty === "required";
  if (field.kind === "choice" && !field.choices.includes(draft ?? "")) return isRequired ? field.choices[0]! : "";
  if (field.kind === "object" && isRequired) return "true";
  return draft ?? (field.kind === "json" && isRequired ? field.example : "");
}

/** A field with its name, type and documentation. */
export function fieldView(field: Field, outerId: string, drafts: Drafts): Shape {
  const id = idOf(field, outerId);
  const text = textOf(field, id, drafts);
  const isRequired = field.whenEmpty === "required";
  const common = { id, "data-name": field.name, "aria-describedby": field.doc !== "" && `${id}-doc` };
  const name = h("b", {}, field.name, field.whenEmpty === "left out" && "?");
  const doc = field.doc !== "" && h("p", { id: `${id}-doc`, class: "note doc" }, field.doc);
  const box = h("input", { ...common, type: "checkbox", checked: text !== "" });
  if (field.kind === "object") {
    const fields = text !== "" && field.fields.map((inner) => fieldView(inner, id, drafts));
    return h("fieldset", { key: id }, h("legend", {}, isRequired ? name : h("label", {}, box, name)), doc, fields);
  }
  const typed = {
    ...common,
    required: isRequired && field.kind !== "string",
    placeholder: !isRequired && field.whenEmpty,
  };
  const option = (value: string, label: string) => h("option", { key: value, value, selected: value === text }, label);
  const control = field.kind === "choice"
    ? h(
      "select",
      common,
      !isRequired && option("", `(${field.whenEmpty})`),
      field.choices.map((one) => option(one, one)),
    )
    : field.kind === "json"
    ? h("textarea", { ...typed, ...PLAIN }, text)
    : field.kind === "boolean"
    ? box
    : h("input", { ...typed, ...INPUTS[field.kind], value: text });
  const hint = field.kind === "json" ? ", as JSON" : field.kind === "date" ? ", local time" : "";
  const type = h("span", { class: "note", title: field.type }, field.type, hint);
  return h("div", { key: id, class: "field" }, h("label", { for: id }, name, " ", type), control, doc);
}

/** The body and the query of a call. Throws for a field whose JSON is malformed. */
export function requestOf(
  { fields, bodyField }: MethodForm,
  id: string,
  drafts: Drafts,
): { body: string; query: string } {
  const members = membersOf(fields, id, drafts);
  if (bodyField === null) return { body: objectJson(members), query: "" };
  const inQuery = members.filter(([name]) => name !== bodyField)
    .map(([name, json]) => [name, json.startsWith('"') ? JSON.parse(json) as string : json]);
  return { body: new Map(members).get(bodyField) ?? "", query: String(new URLSearchParams(inQuery)) };
}

function membersOf(fields: readonly Field[], outerId: string, drafts: Drafts): [name: string, json: string][] {
  return fields.flatMap((field) => {
    const json = jsonOf(field, idOf(field, outerId), drafts);
    return json === undefined ? [] : [[field.name, json]];
  });
}

function objectJson(members: readonly [string, string][]): string {
  return `{${members.map(([name, json]) => `${JSON.stringify(name)}: ${json}`).join(", ")}}`;
}

/** Returns a field's value as JSON. JSON input is passed on as typed, because parsing it would round long integers. */
function jsonOf(field: Field, id: string, drafts: Drafts): string | undefined {
  const text = textOf(field, id, drafts);
  if (text === "" && field.whenEmpty !== "required") return field.whenEmpty === "null" ? "null" : undefined;
  if (field.kind === "object") return objectJson(membersOf(field.fields, id, drafts));
  if (field.kind === "boolean") return String(text !== "");
  if (field.kind === "number") return String(Number(text));
  if (field.kind === "date") return JSON.stringify(new Date(text));
  if (field.kind === "string" || field.kind === "bigint") return JSON.stringify(text);
  try {
    JSON.parse(text);
  } catch (cause) {
    throw new Error(`${field.name} is no JSON: ${(cause as Error).message}`, { cause });
  }
  return text.trim();
}
