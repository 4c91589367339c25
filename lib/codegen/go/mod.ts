/**
 * The Go client: one file that is a package of its own, so a program may import any number of them.
 *
 * An object is a struct, a union a sealed interface, a stream an `iter.Seq2`. A value that may be absent or null is a
 * pointer, unless its type has a nil already. Each type gets plain code that writes and reads it; reflection serves
 * only `any` and JSON.
 *
 * `runtime/` is a Go package that `go vet` checks. `go_runtime.ts` joins its files. The output is as gofmt writes it.
 */
import { jsonText } from "../../base/mod.ts";
import {
  type Declaration,
  indented,
  type Language,
  type LanguageOptions,
  type Lines,
  lines,
  type Model,
  type RecursiveShape,
  refuse,
} from "../model/mod.ts";
import { clientType, methodTables } from "./go_client.ts";
import { constantCodec, enumCodec, enumString, enumType } from "./go_enums.ts";
import { fileNameProblem } from "./go_file_name_check.ts";
import { jsonMethods } from "./go_json_methods.ts";
import { GoNames } from "./go_names.ts";
import { RUNTIME_IMPORTS, RUNTIME_TEXT } from "./go_runtime.ts";
import { spell } from "./go_type_expressions.ts";
import { structCodec, structType } from "./go_structs.ts";
import { block, comment, isPackageName, KEYWORDS } from "./go_syntax.ts";
import { unionCodec, unionType } from "./go_unions.ts";

export { goModels } from "./go_models.ts";

/** The generator of clients for Go 1.27 or later. */
export const go: Language = {
  name: "go",
  aliases: ["golang"],
  extension: ".go",
  lineComment: "//",
  hasPackages: true,
  fileNameProblem,
  generate,
};

function generate(model: Model, { packageName = defaultPackage(model.name), warn }: LanguageOptions): string {
  if (!isPackageName(packageName)) {
    refuse(`--package: expected the name of a Go package, such as orders, found ${jsonText(packageName)}`);
  }
  const names = new GoNames(model, warn);
  const declared = model.declarations.map((declaration) => declarationOf(declaration, names));
  const sections: Lines[] = [
    [comment(`Package ${packageName} is a client of the service ${model.name}.`, model.doc), `package ${packageName}`],
    ["import (", indented("\t", RUNTIME_IMPORTS), ")"],
    ...clientType(model, names),
    ...declared.flatMap(({ types }) => types),
    "// ---- How the types and methods of this service travel ----",
    ...declared.flatMap(({ codecs }) => codecs),
    ...model.declarations.flatMap((declaration) => jsonMethods(declaration, names)),
    model.shapes.map((shape) => shape.kind === "constant" && constantCodec(shape, names)),
    ...methodTables(model, names),
    "// ---- The runtime, which is the same in every client ----",
    RUNTIME_TEXT,
  ];
  return sections.map((section) => lines(section)).filter((text) => text !== "").join("\n\n");
}

/** Derives a package name: `my-service` becomes `myservice`. It avoids `main` and `init`, which cannot be imported. */
function defaultPackage(service: string): string {
  const name = service.replaceAll("-", "");
  return [...KEYWORDS, "main", "init"].includes(name) ? `${name}_` : name;
}

function declarationOf(shape: Declaration, names: GoNames): { types: Lines[]; codecs: Lines[] } {
  switch (shape.kind) {
    case "object":
    case "tuple":
      return { types: [structType(shape, names)], codecs: structCodec(shape, names) };
    case "enum":
      return { types: [...enumType(shape, names), enumString(shape, names)], codecs: enumCodec(shape, names) };
    case "union":
      return { types: unionType(shape, names, ["encodable"]), codecs: unionCodec(shape, names) };
    case "recursive":
      return recursiveType(shape, names);
  }
}

function recursiveType(shape: RecursiveShape, names: GoNames): { types: Lines[]; codecs: Lines[] } {
  const name = names.of(shape);
  const { type, write, read } = spell(shape.of, names);
  return {
    types: [[comment(shape.doc), `type ${name} ${type}`]],
    codecs: [
      block(`func (v ${name}) encode(w *writer)`, `${write}(w, v)`),
      block(`func ${names.internal("decode", shape)}(r *reader) ${name}`, `return ${read}(r)`),
    ],
  };
}
