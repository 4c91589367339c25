import { fieldsParam, wholeType } from "../../schema/json/mod.ts";
import { type Method, type Param, resolve } from "../../schema/mod.ts";
import { bodyForms, exampleBody, takesStream } from "../http_mapping/mod.ts";
import type { JsonSchema, JsonSchemas } from "../../codegen/json_schema/mod.ts";
import { querySchema } from "./query_schema.ts";

/** The operations at the path of one method: POST, and GET if it is idempotent. */
export function pathItem(service: string, name: string, method: Method, schemas: JsonSchemas, errors: object): object {
  const { doc, title, deprecated, idempotent, examples = [] } = method;
  const notes = [doc, deprecated && `Deprecated: ${deprecated}`, ...examples.map((text) => `Example: ${text}`)];
  const shared = {
    tags: [service],
    summary: title ?? doc?.split(/(?<=\.)\s|\n\n/)[0]?.replace(/\s+/g, " ") ?? name,
    description: notes.filter(Boolean).join("\n\n") || undefined,
    deprecated: deprecated === undefined ? undefined : true,
  };
  const responses = { ...success(method, schemas), ...errors };
  const hasItems = takesStream(method);
  const parameters = hasItems || idempotent ? queryParameters(method, schemas) : undefined;
  const requestBody = hasItems ? itemsBody(method, schemas) : argumentsBody(method, schemas);
  return {
    post: { operationId: `${service}.${name}`, ...shared, ...(hasItems && { parameters }), requestBody, responses },
    ...(idempotent && !hasItems &&
      { get: { operationId: `${service}.${name}.get`, ...shared, parameters, responses } }),
  };
}

function success({ result, resultStream }: Method, schemas: JsonSchemas): object {
  const schema = schemas.of(result);
  if (resultStream) {
    // OpenAPI 3.1 has no word for the items of a stream; 3.2 calls it itemSchema.
    const content = {
      "application/x-ndjson": { "x-itemSchema": schema },
      "text/event-stream": { "x-itemSchema": schema },
    };
    const description = "A stream: one JSON value a line, or with `Accept: text/event-stream` one an event. " +
      'A failure after the status is a last line `{"error": ...}`, or the event `error`.';
    return { 200: { description, content } };
  }
  if (result.kind === "undefined") return { 204: { description: "Done." } };
  return { 200: { description: "The result.", content: { "application/json": { schema } } } };
}

function argumentsBody(method: Method, schemas: JsonSchemas): object | undefined {
  const { params } = method;
  if (params.length === 0) return undefined;
  const { only, byName, byPosition } = bodyForms(method, schemas.types);
  const isWhole = only !== undefined && !byName;
  const forms = isWhole ? [schemas.described(only)] : [
    namedArguments(params, schemas),
    ...byPosition ? [positionalArguments(params, schemas)] : [],
    ...only === undefined ? [] : [schemas.described(only)],
  ];
  const schema = forms.length === 1 ? forms[0] : { anyOf: forms };
  return {
    required: params.some((param) => isRequired(param, schemas)),
    content: { "application/json": { schema, example: exampleBody(method, schemas.types) } },
  };
}

function namedArguments(params: readonly Param[], schemas: JsonSchemas): JsonSchema {
  const required = params.filter((param) => isRequired(param, schemas)).map(({ name }) => name);
  return {
    title: "By name",
    type: "object",
    properties: Object.fromEntries(
      params.map((param) => [param.name, schemas.described({ ...param, type: wholeType(param) })]),
    ),
    required: required.length === 0 ? undefined : required,
  };
}

function positionalArguments(params: readonly Param[], schemas: JsonSchemas): JsonSchema {
  const rest = params.find((param) => param.rest)?.type;
  const items = params.filter((param) => !param.rest);
  return { title: "By position", ...schemas.of({ kind: "tuple", items, ...(rest && { rest }) }) };
}

function itemsBody({ params }: Method, schemas: JsonSchemas): object {
  const param = params.find(({ stream }) => stream)!;
  const item = schemas.of(param.type);
  const subject = param.doc ?? param.name;
  return {
    description: `${subject}: one JSON value a line, or one array. A WebSocket at this path takes one a message.`,
    content: {
      "application/json": { schema: { type: "array", items: item } },
      "application/x-ndjson": { "x-itemSchema": item },
    },
  };
}

/**
 * Returns a method's OpenAPI query parameters: the fields of its only parameter if that is a plain object, or else its
 * parameters.
 */
function queryParameters(method: Method, schemas: JsonSchemas): object[] {
  const { types } = schemas;
  const only = method.params[fieldsParam(method, types)];
  const object = only && resolve(only.type, types);
  if (only !== undefined && object?.kind === "object" && object.index !== undefined) {
    return [{ name: only.name, in: "query", style: "form", explode: true, schema: schemas.described(only) }];
  }
  const named: Param[] = object?.kind === "object"
    ? Object.entries(object.properties).map(([name, field]) => ({ ...field, name }))
    : method.params.filter(({ stream }) => !stream);
  return named.map((param) => {
    const type = wholeType(param);
    const schema = schemas.described({ ...param, type }, querySchema(type, schemas));
    return {
      name: param.name,
      in: "query",
      description: schema["description"],
      required: isRequired(param, schemas) && !(object?.kind === "object" && only!.optional),
      schema,
    };
  });
}

function isRequired({ optional, rest, type }: Param, schemas: JsonSchemas): boolean {
  return !optional && !rest && !schemas.mayBeAbsent(type);
}
