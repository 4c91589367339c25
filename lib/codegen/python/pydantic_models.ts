import { type MacroTargetLanguage, Scope, typeModelOf, unreported } from "../model/mod.ts";
import support from "./pydantic_support.py" with { type: "text" };
import { PydanticTypes } from "./pydantic_types.ts";
import { MODULE_NAMES, PYTHON_FILES, pythonModule, wordsIn } from "./python_module.ts";

/** The capitalized Python builtins that the generated helper code uses, and that a generated class must not shadow. */
const BUILTINS = ["OverflowError", "ValueError"];

/**
 * Generates models for Pydantic 2.13 and later. They read the JSON that `cell call` prints, and write JSON that it
 * accepts.
 */
export const pydanticModels: MacroTargetLanguage = {
  ...PYTHON_FILES,
  generate(input) {
    const scope = new Scope(new Set([...MODULE_NAMES, ...BUILTINS]), unreported);
    const declarations = new PydanticTypes(typeModelOf(input, "kept"), scope).declarations();
    return pythonModule([...supportFor(declarations), ...declarations]);
  },
};

/** The statements of the support code that the declarations need, directly or through each other. */
function supportFor(declarations: readonly string[]): string[] {
  const statements = new Map(
    support.trimEnd().split("\n\n\n").slice(1).map((statement) => [/\b_\w+/.exec(statement)![0], statement]),
  );
  const used = wordsIn(declarations.join("\n"));
  for (const word of used) for (const further of wordsIn(statements.get(word) ?? "")) used.add(further);
  return [...statements].filter(([name]) => used.has(name)).map(([, statement]) => statement);
}
