import { expect, test } from "bun:test";
import { backupLines } from "./cluster_backup_lines.ts";

test("a folder that has told no time since its agent started is not said to lack a snapshot", () => {
  const written = { completeAt: new Date(), problem: null, services: [], uncovered: [] };
  const data = [{ service: "notes", node: "vps", completeAt: null, problem: null }];
  expect(backupLines({ place: "/mnt/usb", node: "vps", written, data })[1])
    .toBe("  notes on vps: its backup is starting");
});
