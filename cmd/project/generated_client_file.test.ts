import { expect, test } from "bun:test";
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { generateClient, languageNamed } from "../../lib/codegen/mod.ts";
import * as t from "../../lib/schema/testing/type_builders.ts";
import { ClientFile } from "./generated_client_file.ts";

test.each(["go", "rust", "java", "c"])("a %s client is not replaced if a new name takes an identifier", (language) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "cell-client-"));
  const file = (): ClientFile => new ClientFile(join(folder.path, "client"));
  const clientOf = (properties: Parameters<typeof t.object>[0]) =>
    generateClient(t.schema({ get: t.method([], t.object(properties)) }), languageNamed(language)!);
  const clashing = clientOf({ ownerId: t.number, owner_id: t.number });
  file().assertNoNewClash(clashing);
  file().write(clientOf({ owner_id: t.number }).text);
  expect(() => file().assertNoNewClash(clashing)).toThrow('"owner_id" is called');
  file().write(clashing.text);
  file().assertNoNewClash(clashing);
});
