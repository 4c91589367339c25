import { expect, test } from "bun:test";
import { readdirSync } from "node:fs";
import { FileTable } from "../changes/mod.ts";
import { ChangeQueue } from "./change_queue.ts";
import { ConfinedFolder } from "./confined_folder.ts";
import { CapturedFolder } from "./testing/captured_folder.ts";

test("held groups keep their order through the file, which has no name", async () => {
  using folder = new CapturedFolder();
  using confined = new ConfinedFolder(folder.path);
  using queue = new ChangeQueue(new FileTable(), confined);
  const changes = Array.from({ length: 50 }, (_, index) => ({ kind: "folder" as const, path: `${index}` }));
  queue.isHeld = true;
  for (const change of changes) {
    queue.push(change);
    queue.endGroup();
    if (queue.isFull) await queue.spill();
  }
  expect([queue.take(), readdirSync(folder.path)]).toEqual([undefined, []]);
  queue.isHeld = false;
  expect(changes.flatMap(() => queue.take())).toEqual(changes);
});
