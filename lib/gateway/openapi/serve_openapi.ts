import { answerWithin, jsonText, SECOND, toCellError } from "../../base/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { JSON_HEADERS, quoted, refusal } from "../http_mapping/mod.ts";
import type { Gateway } from "../context/mod.ts";
import { type Grant, offersMethod } from "../access/mod.ts";
import { openApiDocument } from "./openapi_document.ts";

/** The timeout for fetching a service's schema. A service that takes longer is left out of the OpenAPI document. */
const SCHEMA_MS_MAX = 10 * SECOND;

/** Adds `/openapi.json`. `?service=NAME`, which may be repeated, chooses services; each of these has to answer. */
export function serveOpenApi(
  { routes, services }: Gateway,
  schemaOf: (service: string, grant: Grant) => Promise<Schema>,
  needsToken: boolean,
): void {
  routes.get("/openapi.json", async ({ req, env: { grant } }) => {
    const isShown = (service: string): boolean => grant.mayCall(service) || grant.maySee(service);
    const chosen = req.queries("service");
    const hidden = chosen?.find((service) => !isShown(service));
    if (hidden !== undefined) throw refusal("PERMISSION_DENIED", `this request may not call ${quoted(hidden)}`);
    const silent: string[] = [];
    const found = await Promise.all(
      [...new Set(chosen ?? services.names)].filter(isShown).map(async (name) => {
        try {
          const schema = await answerWithin(schemaOf(name, grant), SCHEMA_MS_MAX, () => {
            throw refusal("UNAVAILABLE", `${name} does not answer`);
          });
          const methods = Object.entries(schema.methods).filter((entry) => offersMethod(grant, name, ...entry));
          return [{ ...schema, name, methods: Object.fromEntries(methods) }];
        } catch (error) {
          if (chosen !== undefined) throw error;
          if (toCellError(error).code !== "PERMISSION_DENIED") silent.push(name);
          return [];
        }
      }),
    );
    const document = openApiDocument(found.flat(), { needsToken, silent: silent.sort() });
    return new Response(`${jsonText(document, 2)}\n`, { headers: JSON_HEADERS });
  });
}
