import type ts from "typescript";
import { RUN_STATES, type WrittenOptions } from "../../events/mod.ts";
import { MACRO_SIGNATURE, type Method, type Type } from "../../types/mod.ts";
import { refuseConstraints } from "../constraints/apply_constraints.ts";
import { ownNode, type ReadContext } from "../read_context.ts";
import { inside, type Place } from "../place.ts";
import { convertType } from "../convert/convert_type.ts";
import type { MethodSource } from "./method_source.ts";
import { docField, docOf } from "../constraints/jsdoc.ts";
import { readParameters } from "./parameters.ts";
import { type Stream, streamResult } from "./streams.ts";
import { argument, type Written } from "../convert/source_type_nodes.ts";

/** The property by which the type `Macro` of "cell" differs from other functions. */
const MACRO_MARK = "__cellMacro";

/** The result of calling a workflow. */
const RUN_STATE: Type = { kind: "union", members: RUN_STATES.toSorted().map((value) => ({ kind: "literal", value })) };

/** Reads the signature of one method. Reports a problem for everything in it that cannot be sent in a call. */
export function readMethod(
  context: ReadContext,
  method: MethodSource,
  { idempotent, pure, timeoutMs, on, workflow, shardBy }: WrittenOptions,
): Omit<Method, "gene"> | undefined {
  const signature = onlySignature(context, method);
  if (signature === undefined) return undefined;
  const documented = documentedNode(context, method.declaration);
  const doc = documented && docOf(context.compiler, documented);
  refuseConstraints(context, doc, method.name, "a function");
  return {
    ...docField(doc),
    ...(method.type.getProperty(MACRO_MARK) === undefined
      ? {
        params: readParameters(context, signature, doc, method.place),
        ...workflow ? { result: RUN_STATE } : readResult(context, signature, method.place),
      }
      : structuredClone(MACRO_SIGNATURE)),
    // The same key starts nothing again, so a caller may repeat the start of a run.
    ...((idempotent === true || (workflow && shardBy !== undefined)) && { idempotent: true }),
    ...(pure === true && { idempotent: true, pure }),
    ...(Number.isFinite(timeoutMs) && timeoutMs! > 0 && { timeoutMs: timeoutMs! }),
    ...(on !== undefined && { on }),
  };
}

/** Returns the method's only signature. Reports a problem if it is unsupported, for example overloaded or generic. */
function onlySignature(context: ReadContext, { type, place, name }: MethodSource): ts.Signature | undefined {
  const signatures = type.getCallSignatures();
  const [signature] = signatures;
  const refuse = (message: string, hint: string): undefined => context.problems.add(place, message, hint) as undefined;
  if (signatures.length > 1) {
    return refuse(
      `${name} is overloaded: it has ${signatures.length} signatures`,
      "write one signature with optional parameters or unions, or several functions",
    );
  }
  if (signature?.typeParameters !== undefined) {
    const names = signature.typeParameters.map((parameter) => parameter.symbol.name).join(", ");
    return refuse(`${name} is generic in ${names}, which only callers know`, "write the types that it is called with");
  }
  if (thisParameter(context, signature) !== undefined) {
    return refuse(`${name} has a this parameter, which no caller can give`, "take it as an ordinary parameter");
  }
  return signature;
}

/** Returns the `this` parameter, which the checker stores in a private field. */
function thisParameter({ compiler }: ReadContext, signature: ts.Signature | undefined): ts.Symbol | undefined {
  const first = signature?.declaration?.parameters[0];
  if (first !== undefined && compiler.isParameter(first) && first.name.getText() === "this") {
    return (signature as unknown as { thisParameter?: ts.Symbol }).thisParameter;
  }
  return undefined;
}

/** Returns the node that carries a declaration's doc comment. For a variable, that is the whole statement. */
function documentedNode({ compiler }: ReadContext, declaration: ts.Node | undefined): ts.Node | undefined {
  if (declaration === undefined || !compiler.isVariableDeclaration(declaration)) return declaration;
  const statement = declaration.parent.parent;
  return compiler.isVariableStatement(statement) ? statement : declaration;
}

function readResult(
  context: ReadContext,
  signature: ts.Signature,
  place: Place,
): Pick<Method, "result" | "resultStream"> {
  const { compiler, checker } = context;
  const returned = signature.getReturnType();
  const awaited = checker.getAwaitedType(returned) ?? returned;
  const annotation = ownNode(context, signature.declaration?.type) as Written;
  const written = awaited === returned ? annotation : argument(context, annotation, 0);
  const at = inside(place, " → result", annotation);
  const stream = streamResult(context, awaited, written);
  if (stream !== undefined) return readStream(context, stream, at);
  // A function that always throws returns never, which is no value to send.
  if (awaited.flags & compiler.TypeFlags.Never) return { result: { kind: "undefined" } };
  return { result: convertType(context, awaited, at, written) };
}

function readStream(context: ReadContext, stream: Stream, place: Place): Pick<Method, "result" | "resultStream"> {
  const { compiler, checker, problems } = context;
  if (stream.returned !== undefined) {
    problems.add(
      place,
      `the ${checker.typeToString(stream.returned)} that the generator returns at its end would be lost`,
      "yield it as the last item",
    );
  }
  if (stream.item.flags & compiler.TypeFlags.Never) return { result: { kind: "undefined" }, resultStream: true };
  const item = convertType(
    context,
    stream.item,
    { ...place, path: place.path.replace(/result$/, "item") },
    stream.written,
  );
  return { result: item, resultStream: true };
}
