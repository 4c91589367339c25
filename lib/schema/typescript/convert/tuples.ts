import type ts from "typescript";
import type { TupleElement, Type } from "../../types/mod.ts";
import type { ReadContext } from "../read_context.ts";
import { inside, type Place } from "../place.ts";
import { convertOptional } from "./unions.ts";
import { tupleElements, type Written } from "./source_type_nodes.ts";

/** A tuple with its optional elements and its rest. */
export function convertTuple(context: ReadContext, type: ts.TupleTypeReference, place: Place, written: Written): Type {
  const { compiler, checker, problems } = context;
  const { ElementFlags } = compiler;
  const elements = checker.getTypeArguments(type);
  const nodes = tupleElements(context, written);
  const items: TupleElement[] = [];
  let rest: Type | undefined;
  for (const [index, flags] of type.target.elementFlags.entries()) {
    const element = elements[index]!;
    if (rest !== undefined || flags & ElementFlags.Variadic) {
      return problems.refuse(place, "a tuple can have a rest element only at its end", "write an array, or an object");
    }
    const at = inside(place, `[${index}]`);
    const name = type.target.labeledElementDeclarations?.[index]?.name;
    const label = name !== undefined && compiler.isIdentifier(name) ? { label: name.text } : {};
    if (flags & ElementFlags.Rest) rest = context.convertType(context, element, inside(place, "[]"), nodes[index]);
    else if (flags & ElementFlags.Optional) {
      items.push({ ...label, type: convertOptional(context, element, at, nodes[index]).type, optional: true });
    } else items.push({ ...label, type: context.convertType(context, element, at, nodes[index]) });
  }
  return { kind: "tuple", items, ...(rest === undefined ? {} : { rest }) };
}
