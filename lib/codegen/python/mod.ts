/**
 * Clients in Python 3.11: a blocking one and one for asyncio, in one module.
 *
 * Values are plain: dicts, lists and tuples, annotated as TypedDicts and aliases. The generator describes each type to
 * the runtime (`python_codecs.ts`), which checks and converts by that description. Turned down: dataclasses, because a
 * second set of names would stand between a result and its JSON.
 *
 * The runtime reads a message in two steps: into plain values, then by its type. The package `msgpack` can replace only
 * the first step, so the results are equal with and without it.
 */
import { indented, type Language, type LanguageOptions, lines, type Model, pascalCase, Scope } from "../model/mod.ts";
import { codecs, methodStatement } from "./python_codecs.ts";
import { fileNameProblem } from "./python_file_name_check.ts";
import { PythonMethods } from "./python_methods.ts";
import { RUNTIME, RUNTIME_NAMES, runtimeImports } from "./python_runtime.ts";
import { docstring, hexString, INDENT, KEYWORDS, listed, literal } from "./python_syntax.ts";
import { PythonTypes } from "./python_types.ts";

export { dataclassModels } from "./dataclass_models.ts";
export { pydanticModels } from "./pydantic_models.ts";

/** The names that generated code imports from `typing`, in addition to the runtime's imports. */
const TYPING = ["Literal", "NotRequired", "TypeAlias", "TypedDict", "Union"];
const EXPORTED = ["CellError", "Stream", "AsyncStream", "Missing", "MISSING"];

/** The generator of Python clients. */
export const python: Language = {
  name: "python",
  aliases: ["py", "python3"],
  extension: ".py",
  lineComment: "#",
  fileNameProblem,
  generate,
};

function generate(model: Model, { warn }: LanguageOptions): string {
  const clients = [`${pascalCase(model.name)}Client`, `Async${pascalCase(model.name)}Client`] as const;
  const types = new PythonTypes(
    model,
    new Scope(new Set([...KEYWORDS, ...RUNTIME_NAMES, ...TYPING, ...clients]), warn),
  );
  const methods = new PythonMethods(model, types, warn);
  const client = (isAsync: boolean): string => {
    const about = `Calls the service ${model.name}. ${
      isAsync ? "The tasks of one event loop" : "Threads"
    } may share it.`;
    return lines(
      `class ${clients[isAsync ? 1 : 0]}(${isAsync ? "_AsyncClient" : "_BlockingClient"}):`,
      indented(
        INDENT,
        docstring({ lines: [about] }),
        "",
        "_schema = _SCHEMA",
        model.methods.map((method) => ["", methods.source(method, isAsync)]),
      ),
    );
  };
  const head = lines(
    "# ruff: noqa",
    "# fmt: off",
    docstring(
      { lines: [`A client of the service ${model.name}. Its types and methods follow the runtime.`] },
      model.doc.lines,
    ),
    "",
    "import builtins as _builtins",
    runtimeImports(),
    "from datetime import datetime as _DateTime",
    `from typing import ${TYPING.join(", ")}`,
    "",
    listed("__all__ = [", [...clients, ...EXPORTED, ...types.names.values()].map(literal), "]"),
  );
  const declarations = types.declarations();
  const tables = lines(
    codecs(model),
    model.methods.map((method) => methodStatement(method, types.annotation(method.result))),
    listed("_SCHEMA = (", [
      literal(model.calledName),
      literal(model.species),
      hexString(model.negotiationTail),
      literal(model.positions),
    ], ")"),
  );
  return `${[head, RUNTIME, ...declarations, tables, client(false), client(true)].join("\n\n\n")}\n`;
}
