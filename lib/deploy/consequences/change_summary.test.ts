import { expect, test } from "bun:test";
import type { DeployPreview } from "../../service/agent_api/mod.ts";
import { lossWarnings } from "./change_summary.ts";

function rollbackOfBackup(before: string | null, after: string | null): string[] {
  const preview = { service: "orders", changes: [{ key: "data.backup", before, after }] };
  return lossWarnings(preview as DeployPreview, undefined);
}

test("a rollback warns if it ends the backup or changes its place", () => {
  expect(rollbackOfBackup("/new", null).join()).toMatch(
    /^orders will no longer back up to \/new, .* names no backup\./,
  );
  expect(rollbackOfBackup("/new", "/old").join()).toContain("the earlier release names /old.");
  expect(rollbackOfBackup(null, "/old")).toEqual([]);
});
