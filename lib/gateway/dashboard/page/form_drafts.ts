/** Turns a JSON body back into the texts of a form's fields. It is the inverse of `requestOf`. */
import type { Field, MethodForm } from "../form_types.ts";
import { idOf } from "./form_fields.ts";

declare global {
  interface JSON {
    rawJSON(text: string): object;
    isRawJSON(value: unknown): boolean;
  }
}

const MINUTE_MS = 60_000;

type Draft = [id: string, text: string];

/** The texts of the fields for a body. An empty body changes none. Throws for a body that the fields cannot hold. */
export function draftsOf({ fields, bodyField }: MethodForm, id: string, body: string): Draft[] {
  if (body.trim() === "") return [];
  const only = fields.find(({ name }) => name === bodyField);
  try {
    // Keep numbers as they were typed, because parsing would round long integers.
    const value: unknown = JSON.parse(
      body,
      (_, one: unknown, context?: { source: string }) => typeof one === "number" ? JSON.rawJSON(context!.source) : one,
    );
    return only === undefined ? memberDrafts(fields, id, value) : fieldDrafts(only, id, value);
  } catch (cause) {
    throw new Error(`The fields cannot hold this JSON: ${(cause as Error).message}. Correct or empty it.`, { cause });
  }
}

function memberDrafts(fields: readonly Field[], id: string, value: unknown): Draft[] {
  if (typeof value !== "object" || value === null || Array.isArray(value) || JSON.isRawJSON(value)) {
    throw new Error(`expected an object with ${fields.map(({ name }) => name).join(", ")}`);
  }
  const members = new Map(Object.entries(value));
  const unknown = [...members.keys()].find((key) => fields.every(({ name }) => name !== key));
  if (unknown !== undefined) throw new Error(`there is no field ${unknown}`);
  return fields.flatMap((field) => fieldDrafts(field, id, members.get(field.name)));
}

function fieldDrafts(field: Field, outerId: string, value: unknown): Draft[] {
  const id = idOf(field, outerId);
  if (value === undefined || (value === null && field.whenEmpty === "null")) return [[id, ""]];
  if (field.kind === "object") return [[id, "true"], ...memberDrafts(field.fields, id, value)];
  const text = textOf(field, value);
  // An empty field that is not required would send something else.
  if (text === undefined || (text === "" && field.whenEmpty !== "required")) {
    throw new Error(`${field.name} cannot be ${JSON.stringify(value)} in its field`);
  }
  return [[id, text]];
}

function textOf(field: Field, value: unknown): string | undefined {
  const json = JSON.stringify(value);
  if (field.kind === "json") return json;
  if (field.kind === "choice") return field.choices.find((choice) => choice === json);
  if (field.kind === "boolean") return value === true ? "true" : value === false ? "" : undefined;
  if (JSON.isRawJSON(value)) return field.kind === "number" || field.kind === "bigint" ? json : undefined;
  if (typeof value !== "string" || field.kind === "number") return undefined;
  return field.kind === "date" ? localTimeOf(new Date(value)) : value;
}

/** The text of a date's field, which has whole seconds in the browser's zone. */
function localTimeOf(date: Date): string | undefined {
  if (date.getMilliseconds() !== 0) return undefined;
  return new Date(date.getTime() - date.getTimezoneOffset() * MINUTE_MS).toISOString().slice(0, 19);
}
