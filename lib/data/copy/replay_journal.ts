import { MalformedError, periodicYield } from "../../base/mod.ts";
import { decodeChanges, type FolderWriter } from "../changes/mod.ts";
import type { Position } from "../replication/mod.ts";
import type { Journal } from "./journal.ts";

/** Applies the journal's batches, and returns the resulting position. Undefined if a batch is malformed. */
export async function replayJournal(
  journal: Journal,
  writer: FolderWriter,
  position: Position | undefined,
): Promise<Position | undefined> {
  await journal.recover();
  const step = periodicYield();
  try {
    for (const frame of journal.take()) {
      for (const change of decodeChanges(frame.changes)) writer.apply(change);
      position = frame.position;
      await step();
    }
    return position;
  } catch (error) {
    if (error instanceof MalformedError) return undefined;
    throw error;
  } finally {
    writer.endBatch();
  }
}
