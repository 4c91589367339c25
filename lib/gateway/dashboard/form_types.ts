/** The types that describe the dashboard's forms for calling methods, as the gateway sends them to the page. */

/** How a value is entered. Choices and examples are JSON. */
export type Control =
  | { readonly kind: "string" | "number" | "bigint" | "date" | "boolean" }
  | { readonly kind: "choice"; readonly choices: readonly string[] }
  | { readonly kind: "object"; readonly fields: readonly Field[] }
  | { readonly kind: "json"; readonly example: string };

/** A parameter or a property. */
export type Field = Control & {
  readonly name: string;
  /** The field's type in TypeScript syntax. */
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
  /**
   * The field whose value is the whole request body, with the others in the query. Null if the body is an object of all
   * fields.
   */
  readonly bodyField: string | null;
}
