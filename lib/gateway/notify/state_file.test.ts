import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NO_STATE } from "./core/mod.ts";
import { StateFile } from "./state_file.ts";

test("of writes that overlap, the last one stays", async () => {
  const folder = mkdtempSync(join(tmpdir(), "cell-notify-"));
  using _ = { [Symbol.dispose]: () => rmSync(folder, { recursive: true }) };
  const file = new StateFile(join(folder, "notify.sealed"));
  await file.write(NO_STATE);
  await Promise.all([file.write({ destinations: [], removed: ["earlier"] }), file.write(NO_STATE)]);
  expect(file.read(expect.unreachable)).toEqual(NO_STATE);
});
