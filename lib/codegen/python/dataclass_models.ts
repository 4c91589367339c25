import {
  type Declaration,
  indented,
  lines,
  type MacroTargetLanguage,
  recordOf,
  Scope,
  takesNil,
  typeModelOf,
  unreported,
} from "../model/mod.ts";
import { attributeNames, MODULE_NAMES, PYTHON_FILES, pythonModule } from "./python_module.ts";
import { docstring, INDENT, literal } from "./python_syntax.ts";
import { PythonTypes } from "./python_types.ts";

/** Generates a type's Python annotations, as in a client, but with a dataclass for each object. */
export const dataclassModels: MacroTargetLanguage = {
  ...PYTHON_FILES,
  generate: (input) =>
    pythonModule(new DataclassTypes(typeModelOf(input), new Scope(new Set(MODULE_NAMES), unreported)).declarations()),
};

class DataclassTypes extends PythonTypes {
  protected override declaration(shape: Declaration, name: string): string {
    if (shape.kind !== "object") return super.declaration(shape, name);
    // Reserve `mro`, because `dataclass` would treat that method of every class as the field's default.
    const reserved = [...MODULE_NAMES, ...this.names.values(), "mro", ...shape.index ? ["extra"] : []];
    const attributes = attributeNames(shape, new Set(reserved));
    const hidden = new Set(attributes.values());
    const fields = shape.fields.map((slot) => {
      const attribute = attributes.get(slot)!;
      const type = this.quoted(slot.shape, slot.isOptional && !takesNil(slot.shape) ? " | None" : "", hidden);
      const initial = attribute !== slot.name
        ? ` = _dataclasses.field(${slot.isOptional ? "default=None, " : ""}metadata={"name": ${literal(slot.name)}})`
        : slot.isOptional
        ? " = None"
        : "";
      return [`${attribute}: ${type}${initial}`, docstring(slot.doc)];
    });
    const extra = shape.index && [
      `extra: ${this.quoted(recordOf(shape.index), "", hidden)} = _dataclasses.field(default_factory=lambda: {})`,
      '"""All other properties."""',
    ];
    const body = indented(INDENT, docstring(shape.doc), fields, extra);
    return lines("@_dataclasses.dataclass(kw_only=True)", `class ${name}:`, body.length === 0 ? `${INDENT}pass` : body);
  }
}
