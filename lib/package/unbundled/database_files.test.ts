import { expect, test } from "bun:test";
import { truncateSync } from "node:fs";
import { MIB } from "../../base/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { consistentCopy } from "./database_files.ts";

test("a large database without a journal is not read into memory", async () => {
  await using place = new TestHome();
  const path = place.write("app.db", "");
  truncateSync(path, 17 * MIB);
  expect(consistentCopy(path) instanceof Uint8Array).toBeFalse();
});
