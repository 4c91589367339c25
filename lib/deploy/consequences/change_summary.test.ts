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

test("a rollback names the public ports that it opens or closes", () => {
  const warnings = (before: string | null, after: string | null): string[] =>
    lossWarnings({ service: "git", changes: [{ key: "ports", before, after }] } as DeployPreview, undefined);
  expect(warnings(null, "2222 = 22")).toEqual(["git opens these TCP ports to the internet again: 2222 = 22"]);
  expect(warnings("2222 = 22, 9418 = 9418", "2222 = 22")).toEqual([
    "git loses these public TCP ports, because the earlier release lacks them: 9418 = 9418",
  ]);
});
