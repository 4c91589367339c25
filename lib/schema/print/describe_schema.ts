import type { Definitions, Method, Schema } from "../types/mod.ts";
import { comment, constraintTags, documentation } from "./doc_comments.ts";
import { parameterIdentifiers } from "./identifiers.ts";
import { TypePrinter } from "./type_printer.ts";

/** A method's signature on one line: `greet(name: string): Promise<string>`. Types with a name show only the name. */
export function describeMethod(name: string, method: Method, types: Definitions = {}): string {
  return name + new TypePrinter(types).signature(method, "", true);
}

/** A service, described for people: its methods, its types and then its macros, with their descriptions. */
export function describeSchema(schema: Schema): string {
  const printer = new TypePrinter(schema.types);
  const methods = Object.entries(schema.methods);
  const parts = methods.filter(([, { macro }]) => !macro).map(([name, method]) =>
    `${comment([...methodDocumentation(method), ...handledEvent(method)], "")}${name}${printer.signature(method, "")}\n`
  );
  for (const [name, definition] of Object.entries(schema.types)) {
    if (!printer.twins.has(name)) parts.push(printer.definition(name, definition, "", ""));
  }
  const macros = methods.filter(([, { macro }]) => macro).map(([name, method]) =>
    `${comment(documentation(method), "")}@expand ${schema.name}.${name}\n`
  );
  if (macros.length > 0) parts.push(`// Macros\n${macros.join("")}`);
  return comment(schema.doc === undefined ? [] : [schema.doc], "") + (schema.doc === undefined ? "" : "\n") +
    parts.join("\n");
}

function handledEvent({ on }: Method): string[] {
  return on === undefined ? [] : [`@handles ${on}`];
}

/** Returns a method's description, with a line for each parameter that has documentation. */
export function methodDocumentation(method: Method): string[] {
  const names = parameterIdentifiers(method.params.map((param) => param.name));
  const lines = documentation(method);
  method.params.forEach((param, index) => {
    const constraints = constraintTags(param.type).map((tag) => tag.slice(1)).join(", ");
    const about = [param.default === undefined ? "" : `default ${param.default}`, constraints].filter((part) => part);
    const text = [
      ...(param.deprecated === undefined ? [] : ["deprecated:", param.deprecated]),
      param.doc,
      about.length === 0 ? "" : `(${about.join(", ")})`,
    ].filter((part) => part).join(" ");
    if (text !== "") lines.push(`@param ${names[index]} ${text}`);
  });
  return lines;
}
