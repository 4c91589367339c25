/** Types as JSON Schema 2020-12, in the form that `cell call` prints: for the gateway's OpenAPI and for `codegen.jsonschema`. */
export { type JsonSchema, JsonSchemas } from "./json_schema.ts";
export { jsonSchemaModels } from "./json_schema_models.ts";
