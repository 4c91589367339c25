import {
  lines,
  type MacroTargetLanguage,
  type ObjectShape,
  Scope,
  type Slot,
  snakeCase,
  unreported,
} from "../model/mod.ts";
import { fileNameProblem } from "./python_file_name_check.ts";
import { isIdentifier, KEYWORDS } from "./python_syntax.ts";

/** The names that a generated module may import, each with its import statement. */
const IMPORTS: readonly (readonly [name: string, statement: string])[] = [
  ...["base64", "builtins", "dataclasses", "datetime", "math", "re", "typing"]
    .map((module) => [`_${module}`, `import ${module} as _${module}`] as const),
  ["_DateTime", "from datetime import datetime as _DateTime"],
  ...["Annotated", "Any", "Literal", "TypeAlias", "Union"].map((name) => [name, `from typing import ${name}`] as const),
  ["pydantic", "import pydantic"],
  ["_core", "import pydantic_core as _core"],
  ["TypeAliasType", "from typing_extensions import TypeAliasType"],
];

/** The names that neither a type nor an attribute of a model may have. */
export const MODULE_NAMES: readonly string[] = [...KEYWORDS, ...IMPORTS.map(([name]) => name)];

/** The file naming rules shared by the dataclass and Pydantic generators. */
export const PYTHON_FILES: Omit<MacroTargetLanguage, "generate"> = {
  lineComment: "#",
  defaultFileName(typeName) {
    const module = snakeCase(typeName);
    return fileNameProblem(`${module}.py`) === undefined ? `${module}.py` : `${module}_model.py`;
  },
  fileNameProblem: (fileName) => fileNameProblem(fileName, "model"),
};

/**
 * Returns the words in Python source, except those after a dot. A word in a docstring causes at most an unused import.
 */
export function wordsIn(source: string): Set<string> {
  return new Set(source.match(/(?<![\w.])\w+/g));
}

/** A module of these statements, with the imports that they need. */
export function pythonModule(statements: readonly string[]): string {
  const used = wordsIn(statements.join("\n"));
  const imports = IMPORTS.filter(([name]) => used.has(name)).map(([, statement]) => statement);
  return `${[lines("# ruff: noqa", "# fmt: off", imports), ...statements].join("\n\n\n")}\n`;
}

/**
 * The attribute for each property of an object. A property keeps its name if it can. Otherwise `_id` becomes `id_`,
 * `content-type` becomes `content_type`, and a reserved name gets `_` behind it.
 */
export function attributeNames({ fields }: ObjectShape, reserved: ReadonlySet<string>): Map<Slot, string> {
  const scope = new Scope(reserved, unreported);
  const isKept = ({ name }: Slot): boolean => isIdentifier(name) && !name.startsWith("_") && !reserved.has(name);
  const wanted = (name: string): string => {
    const bare = name.replace(/^_+/, "");
    if (!isIdentifier(bare)) return snakeCase(name);
    return bare === name ? name : `${bare}_`;
  };
  const ordered = [...fields.filter(isKept), ...fields.filter((slot) => !isKept(slot))];
  return new Map(ordered.map((slot) => [slot, scope.claim(wanted(slot.name))]));
}
