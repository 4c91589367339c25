import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { rowsOf } from "../../lib/host/toml/mod.ts";
import { PAGES, pageText } from "../../scripts/reference.ts";
import { KEY_PAGES } from "../../scripts/reference/keys_page.ts";
import { Machine } from "../harness/mod.ts";

test.each(Object.keys(PAGES))("%s is what `make reference` writes", async (path) => {
  const stored = readFileSync(join(import.meta.dir, "../..", path), "utf8");
  expect(stored).toBe(await pageText(path));
});

test("every option that a key names is one of its command", async () => {
  await using machine = new Machine();
  const options = Object.values(KEY_PAGES).flatMap(({ keys }) => rowsOf(keys)).flatMap(({ option }) => option ?? []);
  for (const [command, named] of Map.groupBy(options, (option) => option.split(" ")[0]!)) {
    const { stdout } = await machine.cell([command, "--help"]);
    for (const option of named) expect(stdout).toContain(` ${option.split(" ")[1]} `);
  }
});
