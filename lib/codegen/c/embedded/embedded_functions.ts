import { jsonText } from "../../../base/mod.ts";
import type { Operation, Parameter, Shape } from "../../model/mod.ts";
import type { CFunction } from "../c_functions.ts";
import { quoted } from "../c_syntax.ts";
import { type CTypes, isUnit, listOf } from "../c_types.ts";
import type { BoundedType, BoundedTypes } from "./bounded_types.ts";

const CLIENT = "cell_mcu_client *client";

/** Returns a method's function, and for a stream also the function that reads an item. Adds the method's table. */
export function embeddedFunctions(service: string, method: Operation, names: CTypes, types: BoundedTypes): CFunction[] {
  const identifiers = names.localNames(method.params, ["client", "args", "result"]);
  const isWholeBody = method.params.length === 1 && method.params[0]!.form === "single";
  const params = method.params.map((param, index) => {
    const shape = param.form === "rest" ? listOf(param.shape) : param.shape;
    const type = types.of(shape, `${method.name}(${param.name})`);
    const field = { json: isWholeBody ? undefined : jsonText(param.name), type, flag: param.isOptional ? "1" : "0" };
    return { field, ...passing(param, shape, type, identifiers[index]!) };
  });
  const result = types.of(method.result, `${method.name}()`);

  const table = `${names.prefix}__method_${method.index}`;
  const paths = [service, method.name].map((part) => quoted(`/${encodeURIComponent(part.toWellFormed())}`));
  const fields = types.fields(params.map(({ field }) => field));
  const row = [...paths, fields, params.length, result.table, method.isResultStream];
  types.tables.push(`static const cell_mcu__method ${table} = {${row.join(", ")}};`);

  const inputs = [CLIENT, ...params.flatMap(({ declaration }) => declaration ?? [])];
  const outputs = isUnit(method.result) ? [] : [`${result.name} ${method.result.kind === "string" ? "" : "*"}result`];
  const output = outputs.length === 0 ? "NULL" : "result";
  const args = params.length === 0 ? "NULL" : "args";
  const setup = params.length > 0 && `const void *args[] = {${params.map(({ address }) => address).join(", ")}};`;
  const name = names.functionName(method, method.name);
  const { doc } = method;
  if (!method.isResultStream) {
    const body = [setup, `return cell_mcu__call(client, &${table}, ${args}, ${output});`];
    return [{ doc, signature: signatureOf(name, [...inputs, ...outputs]), body }];
  }
  return [
    {
      doc,
      signature: signatureOf(name, inputs),
      body: [setup, `return cell_mcu__request(client, &${table}, ${args});`],
    },
    {
      doc: { lines: [`Reads the next item of ${name}. Returns CELL_MCU_NO_ITEM while there is none.`] },
      signature: signatureOf(names.functionName(table, `${method.name} next`), [CLIENT, ...outputs]),
      body: `return cell_mcu__next(client, &${table}, ${output});`,
    },
  ];
}

function signatureOf(name: string, params: readonly string[]): string {
  return `cell_mcu_code ${name}(${params.join(", ")})`;
}

/** A required scalar is passed by value, and everything else by a pointer. A required literal is not passed at all. */
function passing(
  { isOptional }: Parameter,
  shape: Shape,
  type: BoundedType,
  name: string,
): { declaration?: string; address: string } {
  if (isUnit(shape) && !isOptional) return { address: '""' };
  if (shape.kind === "string") return { declaration: `const char *${name}`, address: name };
  return !isOptional && type.depth === 0 && shape.kind !== "bytes"
    ? { declaration: `${type.name} ${name}`, address: `&${name}` }
    : { declaration: `const ${type.name} *${name}`, address: name };
}
