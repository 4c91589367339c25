import { jsonText } from "../../base/mod.ts";
import {
  type Declaration,
  indented,
  type Lines,
  lines,
  type MacroTargetLanguage,
  refuse,
  type Slot,
  snakeCase,
  typeModelOf,
  unreported,
} from "../model/mod.ts";
import { CONTAINERS } from "./go_containers.ts";
import { enumJson, enumType } from "./go_enums.ts";
import { fileNameProblem } from "./go_file_name_check.ts";
import { GoNames, SUPPORT } from "./go_names.ts";
import { RUNTIME_TEXT } from "./go_runtime.ts";
import { isRecursiveContainer, spell } from "./go_type_expressions.ts";
import { structType } from "./go_structs.ts";
import { block, comment, isPackageName } from "./go_syntax.ts";
import { unionType, variantMarkers } from "./go_unions.ts";

const IMPORTS = { "encoding/json": "json.Marshal", "errors": "errors.New", "math/big": "big.Int", "time": "time.Time" };

/** Matches the names that `encoding/json` accepts in a struct tag. */
const TAG_NAME = /^[\p{L}\p{Nd}!#$%&()*+\-./:;<=>?@[\]^_{|}~ ]+$/u;

/** Generates a type's Go structs, as in a client, with tags for `encoding/json`. */
export const goModels: MacroTargetLanguage = {
  lineComment: "//",
  options: ["package"],
  defaultFileName(typeName) {
    const name = snakeCase(typeName);
    return fileNameProblem(`${name}.go`) === undefined ? `${name}.go` : `${name}_model.go`;
  },
  fileNameProblem: (fileName) => fileNameProblem(fileName, "model"),
  generate(input, path) {
    const folder = path.split("/").at(-2) ?? "";
    const { package: packageName = isPackageName(folder) ? folder : "main" } = input.options;
    if (!isPackageName(packageName)) {
      refuse(`package=${jsonText(packageName)}: expected the name of a Go package, such as orders`);
    }
    const model = typeModelOf(input);
    const names = new GoNames(model, unreported);
    const declared = model.declarations.flatMap((shape) => declarationOf(shape, names)).map((part) => lines(part));
    const parts = [...declared, ...supportFor(codeOf(declared), names)];
    const code = codeOf(parts);
    const imports = Object.entries(IMPORTS).filter(([, use]) => code.includes(use)).map(([name]) => `"${name}"`);
    const head = imports.length === 0 ? [] : [lines("import (", indented("\t", imports), ")")];
    return `${[`package ${packageName}`, ...head, ...parts].join("\n\n")}\n`;
  },
};

/** Strips comments, tags and strings from source, to find the imports in use. Go rejects an unused import. */
function codeOf(parts: readonly string[]): string {
  return parts.join("\n").replace(/\/\/.*|`[^`]*`|"(?:\\.|[^"\\])*"/g, "");
}

function declarationOf(shape: Declaration, names: GoNames): Lines[] {
  switch (shape.kind) {
    case "object":
      return [structType(shape, names, (slot, type) => jsonTag(slot, type, shape.name))];
    case "tuple":
      return [structType(shape, names, () => undefined)];
    case "enum":
      return [...enumType(shape, names), ...enumJson(shape, names)];
    case "union":
      return [...unionType(shape, names, []), ...variantMarkers(shape, names)];
    case "recursive": {
      const { type, bare = type } = spell(shape.of, names);
      const declaration = [comment(shape.doc), `type ${names.of(shape)} ${bare}`];
      if (!isRecursiveContainer(shape, names)) return [declaration];
      return [declaration, [
        comment("MarshalJSON writes nil as an empty value."),
        block(`func (v ${names.of(shape)}) MarshalJSON() ([]byte, error)`, `return json.Marshal(${type}(v))`),
      ]];
    }
  }
}

function jsonTag({ name, isOptional }: Slot, type: string, owner: string): string {
  if (!TAG_NAME.test(name)) refuse(`${owner}: a JSON tag of Go cannot name the property ${jsonText(name)}`);
  const options = [
    // `omitempty` would also omit an empty list, and would never omit a struct.
    ...isOptional ? [type.startsWith("*") ? "omitempty" : "omitzero"] : [],
    .../^\*?u?int64$/.test(type) ? ["string"] : [],
  ];
  return `\`json:"${[name, ...options].join(",")}${name === "-" && options.length === 0 ? "," : ""}"\``;
}

/** Returns the Go source of the helper types (`SUPPORT`) that `code` uses, with this file's prefix on their names. */
function supportFor(code: string, { prefix }: GoNames): string[] {
  const between = (first: string, next: string): string => {
    const start = RUNTIME_TEXT.indexOf(first);
    return RUNTIME_TEXT.slice(start, RUNTIME_TEXT.indexOf(next, start)).trimEnd();
  };
  return [
    ...code.includes(`${prefix}Maybe[`) ? [between("// Maybe is", "func writeMaybe")] : [],
    ...code.includes(`${prefix}MapEntry[`) ? [between("// MapEntry is", "func writeList")] : [],
    ...Object.entries(CONTAINERS).filter(([name]) => code.includes(prefix + name)).map(([, text]) => text),
  ].map((text) => text.replace(new RegExp(`\\b(?:${SUPPORT.join("|")})\\b`, "g"), (name) => prefix + name));
}
