import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RuleStore } from "./rule_store.ts";

test("a CPU target of a version that did not scale leaves the number fixed until it is freed", () => {
  const folder = mkdtempSync(join(tmpdir(), "cell-rules-"));
  try {
    const open = () => new RuleStore(join(folder, "scaling.json"), () => {});
    const service = { name: "old", cpuTarget: 0.6, replicas: 3 };
    expect(open().modeOf(service)).toBe("fixed");
    open().set("old", { cpuTarget: 0.6 }, undefined);
    expect(open().modeOf(service)).toBe("auto");
  } finally {
    rmSync(folder, { recursive: true });
  }
});
