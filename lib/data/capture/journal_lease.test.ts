import { Database } from "bun:sqlite";
import { expect, test } from "bun:test";
import { FileTable } from "../changes/mod.ts";
import { FolderReader } from "./folder_reader.ts";
import { trackFolder } from "./open_capture.ts";
import { runSteps } from "./steps.ts";
import { CapturedFolder } from "./testing/captured_folder.ts";

test.skipIf(process.platform !== "linux")("the lease on a journal ends with the last reader's batch", async () => {
  using folder = new CapturedFolder();
  using tracked = trackFolder(folder.path, { exclude: () => [], maySwitchToWal: () => false, pids: () => [] });
  using first = new FolderReader(tracked, new FileTable());
  using second = new FolderReader(tracked, new FileTable());
  using database = new Database(folder.at("a.db"));
  for (const name of ["a", "b"]) {
    database.run(`PRAGMA synchronous=OFF; CREATE TABLE ${name} AS SELECT zeroblob(600000)`);
    await Array.fromAsync(first.read());
  }
  const file = tracked.files.get("a.db")!;
  file.journalWrittenAtMs = Infinity;
  await runSteps(file.gapControl!.onInterrupted(Infinity));
  const unfinished = second.read();
  await unfinished.next();
  await Array.fromAsync(first.read());
  expect(file.gapControl!.isDelayingProgram).toBe(true);
  await Array.fromAsync(unfinished);
  expect(file.gapControl!.isDelayingProgram).toBe(false);
});
