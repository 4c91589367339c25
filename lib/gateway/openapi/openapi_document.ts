import { CODES } from "../../base/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { HTTP_STATUS } from "../http_mapping/mod.ts";
import { withoutProxyMethods } from "../../service/proxy_protocol/mod.ts";
import { ComponentSchemas } from "./component_schemas.ts";
import { nameUnionMembers } from "./name_union_members.ts";
import { pathItem } from "./operations.ts";

const ERROR_SCHEMA = {
  type: "object",
  required: ["code", "message", "data"],
  properties: {
    code: { type: "string", enum: CODES },
    message: { type: "string" },
    data: { description: "The data of the error, or null. `started: false` in it says that the method did not run." },
  },
};

/** Each status with its meaning. */
const FAILURES: readonly (readonly [status: number, description: string])[] = [
  ...[...Map.groupBy(CODES, (code) => HTTP_STATUS[code])].map(([status, codes]) => [status, codes.join(", ")] as const),
  [408, "The body arrived too slowly."],
  [413, "The body is longer than 16 MiB."],
  [415, "The Content-Encoding is not gzip."],
];

/** The properties of the gateway that its OpenAPI document describes. */
export interface DocumentOptions {
  readonly needsToken: boolean;
  /** Services that are left out because they did not answer. */
  readonly silent: readonly string[];
}

/**
 * Returns the OpenAPI 3.1 document of these services. Its version changes whenever a service's species (schema hash)
 * does.
 */
export function openApiDocument(services: readonly Schema[], { needsToken, silent }: DocumentOptions): object {
  const written = services.map((schema) => {
    const { methods, types } = nameUnionMembers(withoutProxyMethods(schema));
    return { name: schema.name, methods, schemas: new ComponentSchemas(schema.name, types) };
  });
  const errors = Object.fromEntries(FAILURES.map(([status]) => [status, { $ref: `#/components/responses/${status}` }]));
  const content = { "application/json": { schema: { $ref: "#/components/schemas/Error" } } };
  const paths = written.flatMap(({ name: service, methods, schemas }) =>
    Object.entries(methods).map(([name, method]) => [
      `/${service}/${encodeURIComponent(name)}`,
      pathItem(service, name, method, schemas, errors),
    ])
  );
  const missing = silent.length === 0 ? "" : ` Left out, because they did not answer: ${silent.join(", ")}.`;
  return {
    openapi: "3.1.0",
    info: {
      title: services.length === 1 ? services[0]!.name : "Cell services",
      version: Bun.hash(services.map(({ name, species }) => `${name} ${species}`).join()).toString(16),
      description: `Numbers that JSON lacks are written as "NaN", "Infinity" and "-Infinity".${missing}`,
    },
    servers: [{ url: "/" }],
    security: needsToken ? [{ token: [] }] : [],
    tags: services.map(({ name, doc }) => ({ name, description: doc })),
    paths: Object.fromEntries(paths),
    components: {
      schemas: { Error: ERROR_SCHEMA, ...Object.fromEntries(written.flatMap(({ schemas }) => schemas.components())) },
      responses: Object.fromEntries(FAILURES.map(([status, description]) => [status, { description, content }])),
      securitySchemes: { token: { type: "http", scheme: "bearer", description: "From `cell gateway token create`." } },
    },
  };
}
