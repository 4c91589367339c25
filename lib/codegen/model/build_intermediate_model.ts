import { type MacroInput, type Method, omitLabels, positionsOf, type Schema, type Type } from "../../schema/mod.ts";
import { carriersOf } from "./carriers.ts";
import { docOf } from "./doc_comments.ts";
import type { Model, Operation, Parameter, TypeModel } from "./intermediate_model.ts";
import { negotiationHead, negotiationTail } from "./negotiation_payload.ts";
import { type Constraints, ShapeTable } from "./shapes_from_types.ts";
import { cyclicSlots, partsFirst } from "./recursive_type_cycles.ts";

/** Builds the generators' model from a schema. */
export function modelOf(schema: Schema, constraints: Constraints = "dropped"): Model {
  const table = new ShapeTable(schema.types, constraints);
  const methods = Object.keys(schema.methods).sort()
    .map((name, index) => operationOf(name, index, schema.methods[name]!, table));
  const declared = declarationsOf(table);
  for (const carrier of carriersOf(methods)) Object.assign(carrier, { isCarrier: true });
  return {
    name: schema.name,
    calledName: schema.name,
    species: schema.species,
    positions: positionsOf(schema),
    doc: docOf(schema),
    methods,
    shapes: table.shapes,
    ...declared,
    negotiationTail: negotiationTail(schema.types),
    schema,
  };
}

/** Builds the code generators' model of the type that a macro is applied to. */
export function typeModelOf(input: MacroInput, constraints: Constraints = "dropped"): TypeModel {
  const types = typesWithRoot(input);
  const table = new ShapeTable(types, constraints);
  const root = table.objectOf(input.type, input.name);
  return { name: input.name, root, methods: [], ...declarationsOf(table), schema: { types } };
}

/** The named types of a macro's input. References to the tagged type lead to `type` itself. */
export function typesWithRoot({ name, type, types }: MacroInput): Schema["types"] {
  return { ...types, [name]: { ...types[name], type } };
}

function declarationsOf(table: ShapeTable): Pick<Model, "declarations" | "buildOrder"> {
  const declarations = table.finish();
  for (const slot of cyclicSlots(declarations)) Object.assign(slot, { isIndirect: true });
  return { declarations, buildOrder: partsFirst(declarations) };
}

/**
 * Returns a key for comparing types. It sorts union members, because the compiler may order an inferred union
 * differently.
 */
function comparable(type: Type): string {
  return JSON.stringify(type.kind === "union" ? type.members.map(comparable).sort() : type, omitLabels);
}

function operationOf(name: string, index: number, method: Method, table: ShapeTable): Operation {
  const params = method.params.map((param): Parameter => {
    const isRequest = method.params.length === 1 && param.type.kind === "object" && !param.rest && !param.stream;
    const slot = table.slot(param.name, param, `${name} ${isRequest ? "request" : param.name}`);
    return { ...slot, form: param.stream ? "stream" : param.rest ? "rest" : "single" };
  });
  // Reuse a parameter's shape for a result of the same type, so that callers can pass it back even if the type is
  // anonymous.
  const resultText = comparable(method.result);
  const twin = method.params.find(({ type }) => comparable(type) === resultText);
  return {
    name,
    doc: docOf(method),
    index,
    gene: method.gene,
    params,
    result: table.shapeOf(twin?.type ?? method.result, `${name} ${method.resultStream ? "item" : "result"}`),
    isResultStream: method.resultStream === true,
    isIdempotent: method.idempotent === true,
    negotiationHead: negotiationHead(name, method),
  };
}
