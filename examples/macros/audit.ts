/**
 * A service whose macros add to the types of another one, and write code from them:
 *
 *     cd examples/macros
 *     cell up
 *     cell deploy audit.ts
 *     cell expand shop.ts
 *     python3 -c "from order import Order; print(Order(item='tea', changedAt=0, changedBy='ada').changedBy)"
 *
 * @module
 */
import { macro, type MacroInput, type SchemaType } from "cell";

/** Adds who changed a thing, and when. */
export const stamped = macro(() => ({ properties: { changedAt: "Date", changedBy: "string" } }));

/** Writes a Pydantic model of the type. */
export const pydantic = macro(({ name, type }) => ({ files: { [`${name.toLowerCase()}.py`]: model(name, type) } }));

/** This example knows a few types. `@expand codegen.pydantic` comes with Cell, and knows all. */
const PYTHON_TYPES: { [Kind in SchemaType["kind"]]?: string } = {
  boolean: "bool",
  date: "datetime",
  integer: "int",
  number: "float",
  string: "str",
};

function model(name: string, { properties }: MacroInput["type"]): string {
  const fields = Object.entries(properties).map(([property, { type, optional }]) => {
    const python = PYTHON_TYPES[type.kind];
    if (python === undefined) {
      throw new Error(`${property} is of the kind ${type.kind}, which this macro does not know`);
    }
    return `    ${property}: ${python}${optional ? " | None = None" : ""}\n`;
  });
  const imports = "from datetime import datetime\n\nfrom pydantic import BaseModel\n";
  return `${imports}\n\nclass ${name}(BaseModel):\n${fields.join("") || "    pass\n"}`;
}
