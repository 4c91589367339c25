import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { roleSchemas } from "../../../scripts/vectors/role_schemas.ts";

test('the schemas of roles are what their files declare; "make vectors" writes them again', async () => {
  const schemas = await roleSchemas();
  expect(schemas.size).toBeGreaterThan(0);
  for (const [path, text] of schemas) expect(readFileSync(path, "utf8"), path).toBe(text);
});
