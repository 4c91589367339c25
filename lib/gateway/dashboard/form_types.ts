/** The forms for calls, as the page gets them. */

/** How a value is entered. Choices and examples are JSON. */
export type Control =
  | { readonly kind: "string" | "number" | "bigint" | "date" | "boolean" }
  | { readonly kind: "choice"; readonly choices: readonly string[] }
  | { readonly kind: "object"; readonly fields: readonly Field[] }
  | { readonly kind: "json"; readonly example: string };

/** A parameter or a property. */
export type Field = Control & {
  readonly name: string;
  /** As TypeScript. */
  readonly type: string;
  readonly doc: string;
  /** The meaning of an empty field. */
  readonly whenEmpty: "required" | "left out" | "null";
};

/** The form of one method. */
export interface MethodForm {
  readonly name: string;
  readonly signature: string;
  readonly doc: string;
  readonly fields: readonly Field[];
  /** The field whose value is the whole body; the others then stand in the query. Null if the body has all by name. */
  readonly bodyField: string | null;
}
