import { afterAll, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { BINARY } from "../../../test/harness/isolated_machine.ts";
import { folderWith, removeFolders } from "./testing/fixture.ts";

afterAll(removeFolders);

test("a compiled binary reads services where nothing is installed", () => {
  const alone = folderWith({
    "hello.ts":
      `/** Greets. */ export async function greet({ name }: { name: string }) { return { greeting: \`Hello, \${name}!\` }; }`,
    "counter.ts": `import { method } from "cell"; import type { u32 } from "cell";
      export const add = method({ idempotent: true }, (by: u32 = 1) => by);`,
    "files.ts": `import { readFileSync } from "node:fs";
      export const read = (path: string) => ({ text: readFileSync(path, "utf8"), type: Bun.file(path).type });`,
    "wrong.ts": `export const f = (element: HTMLElement) => {};`,
  });
  const run = (file: string) => {
    const env = { CELL_HOME: join(alone, "home") };
    const { success, stdout, stderr } = Bun.spawnSync([BINARY, "describe", file, "--json"], { cwd: alone, env });
    return success ? JSON.parse(stdout.toString()) : { message: stderr.toString() };
  };
  const first = run("hello.ts");
  expect(first.methods.greet).toMatchObject({
    doc: "Greets.",
    result: { properties: { greeting: { type: { kind: "string" } } } },
  });
  expect(run("hello.ts").species).toBe(first.species);
  expect(run("counter.ts").methods.add).toMatchObject({ idempotent: true, result: { format: "u32" } });
  expect(run("files.ts").methods.read.result.properties).toMatchObject({
    text: { type: { kind: "string" } },
    type: { type: { kind: "string" } },
  });
  expect(run("wrong.ts").message).toContain(
    "wrong.ts:1:28: f → args[0]: HTMLElement belongs to a browser's page and cannot cross the wire",
  );
  writeFileSync(join(alone, "hello.ts"), `export const greet = () => 1;`);
  expect(run("hello.ts").species).not.toBe(first.species);
});
