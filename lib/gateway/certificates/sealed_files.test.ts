import { expect, test } from "bun:test";
import { readdirSync, readFileSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { keysDirectory } from "../../host/home/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { sealedFiles } from "./sealed_files.ts";

test("records are encrypted on the disk, and a damaged one costs only itself", async () => {
  await using _home = new TestHome();
  const folder = keysDirectory();
  const log = [] as string[];
  const files = sealedFiles(folder, (line) => log.push(line));
  await files.write({ key: "one", version: "1", json: "PRIVATE KEY" });
  const first = join(folder, readdirSync(folder).find((name) => name.endsWith(".sealed"))!);
  expect(readFileSync(first, "latin1")).not.toContain("PRIVATE KEY");
  const second = { key: "two", version: "1", json: "{}" };
  await files.write(second);
  truncateSync(first, 50);
  expect([files.readAll(), log]).toEqual([[second], [expect.stringContaining(first)]]);
});
