import { expect, test } from "bun:test";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { run } from "../../harness/install_tool.ts";
import { ACTIONLINT } from "./actionlint.ts";

test.skipIf(lacksTools(ACTIONLINT))("actionlint accepts the workflows for GitHub", async () => {
  const folder = join(import.meta.dir, "../../../.github/workflows");
  expect(await run([ACTIONLINT, ...readdirSync(folder)], folder)).toBe("");
});
