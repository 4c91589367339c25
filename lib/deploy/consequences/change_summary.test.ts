import { expect, test } from "bun:test";
import type { DeployPreview } from "../../service/agent_api/mod.ts";
import { lossWarnings, rollbackOpenings } from "./change_summary.ts";

test("a rollback names the public ports that it opens or closes", () => {
  const preview = (before: string | null, after: string | null) =>
    ({ service: "git", changes: [{ key: "ports", before, after }] }) as DeployPreview;
  expect(rollbackOpenings(preview(null, "2222 = 22")))
    .toEqual(["git opens these TCP ports to the internet again: 2222 = 22"]);
  expect(lossWarnings(preview("2222 = 22, 9418 = 9418", "2222 = 22"), undefined)).toEqual([
    "git loses these public TCP ports, because the earlier release lacks them: 9418 = 9418",
  ]);
});
