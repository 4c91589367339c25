import { NOTHING_STORED, type StoredState } from "../../raft/mod.ts";
import type { Checkpoint } from "./checkpoint.ts";
import type { LogRecord } from "./log_record.ts";

/** The state that a log's records add up to, apart from the entries. */
export class LogMetadata {
  ballot = NOTHING_STORED.ballot;
  base = NOTHING_STORED.base;
  /** The newest complete checkpoint. */
  checkpoint: Checkpoint | undefined;
  partialSnapshot: StoredState["partialSnapshot"];

  add(record: LogRecord): void {
    switch (record.kind) {
      case "ballot":
        this.ballot = record.ballot;
        return;
      case "base":
        this.base = record.base;
        return;
      case "checkpoint":
        // Keep the checkpoint with the higher index. A newer snapshot may have been installed while this checkpoint was
        // being saved.
        if (record.checkpoint.index > (this.checkpoint?.index ?? 0)) this.checkpoint = record.checkpoint;
        return;
      case "piece":
        this.partialSnapshot = { id: record.id, offset: record.bytes };
        return;
      case "installed":
        this.checkpoint = record.checkpoint;
        this.base = record.base;
        this.partialSnapshot = undefined;
    }
  }

  /**
   * Returns records that restate this metadata. A log file that begins with them needs earlier files only for their
   * entries.
   */
  repeated(): LogRecord[] {
    const { ballot, base, checkpoint, partialSnapshot: partial } = this;
    return [
      { kind: "ballot", ballot },
      { kind: "base", base },
      ...(checkpoint === undefined ? [] : [{ kind: "checkpoint", checkpoint } as const]),
      ...(partial === undefined ? [] : [{ kind: "piece", id: partial.id, bytes: partial.offset } as const]),
    ];
  }
}
