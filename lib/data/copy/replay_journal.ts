import { MalformedError, periodicYield } from "../../base/mod.ts";
import { decodeChanges, type FolderWriter } from "../changes/mod.ts";
import type { Position } from "../replication/mod.ts";
import type { Journal } from "./journal.ts";
import type { JournalApplier } from "./journal_applier.ts";

/** A follower's journal, and the writers of its files. */
export interface JournaledFiles {
  readonly journal: Journal;
  readonly applier: JournalApplier;
  readonly writer: FolderWriter;
}

/** Applies the journal's batches, and returns the resulting position. Undefined if a batch is malformed. */
export async function replayJournal(
  { journal, applier, writer }: JournaledFiles,
  position: Position | undefined,
): Promise<Position | undefined> {
  await journal.recover();
  const step = periodicYield();
  try {
    for (const frame of journal.take()) {
      await applier.apply(decodeChanges(frame.changes));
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
