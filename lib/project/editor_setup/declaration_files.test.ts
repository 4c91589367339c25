import { expect, test } from "bun:test";
import { mkdtempDisposableSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Schema } from "../../schema/mod.ts";
import * as t from "../../schema/testing/type_builders.ts";
import { writeServiceDeclaration } from "./declaration_files.ts";

function taking(...names: string[]): Schema {
  return t.schema({ pay: { params: names.map((name) => ({ name, type: t.string })), result: t.string } });
}

test("types whose parameters have changed places replace the recorded ones only after those are removed", () => {
  using project = mkdtempDisposableSync(join(tmpdir(), "cell-types-"));
  writeServiceDeclaration(project.path, "bank", taking("a", "b"));
  writeServiceDeclaration(project.path, "bank", taking("payer", "payee"));
  const swap = (): string => writeServiceDeclaration(project.path, "bank", taking("payee", "payer"));
  expect(swap).toThrow("callers send payer as argument 1");
  expect(swap).toThrow("Put your calls into the new order");
  rmSync(join(project.path, ".cell/types/bank.schema.json"));
  swap();
});
