import { replaceMethod } from "../../../base/testing/mod.ts";
import { LogMetadata } from "../log_metadata.ts";
import { ChecksummedFrameReader } from "../checksummed_frame.ts";
import { LogFiles } from "../log_files.ts";
import { SimulatedDisk } from "./simulated_disk.ts";
import { SimulatedFile } from "./simulated_file.ts";

/** A mistake, and how to make it: `inject` gives what takes it back. */
export interface Bug {
  readonly name: string;
  /** It is found within so many seeds: ten times as many as it mostly takes. */
  readonly seeds: number;
  readonly inject: () => () => void;
}

/** What the store does not ask of the disk, or ignores, is left out in the simulated disk: that is the same. */
export const BUGS: readonly Bug[] = [
  {
    name: "writes are reported before they are synced",
    seeds: 10,
    inject: () => replaceMethod(SimulatedFile.prototype, "sync", () => () => {}),
  },
  {
    name: "the folder is not synced",
    seeds: 10,
    inject: () => replaceMethod(SimulatedDisk.prototype, "syncFolder", () => () => Promise.resolve()),
  },
  {
    name: "a failed sync is taken for a good one",
    seeds: 100,
    inject: () =>
      replaceMethod(SimulatedFile.prototype, "sync", (original) =>
        function (this: SimulatedFile, fails) {
          try {
            original.call(this, fails);
          } catch {
            // That is the mistake.
          }
        }),
  },
  {
    name: "what the system shows after a failed sync is taken for stored",
    seeds: 500,
    inject: () =>
      replaceMethod(LogFiles.prototype, "resume", (original) =>
        function (this: LogFiles) {
          return original.call(this, new Uint8Array());
        }),
  },
  {
    name: "checksums are not checked",
    seeds: 100,
    inject: () => replaceMethod(ChecksummedFrameReader.prototype, "isIntact", () => () => true),
  },
  {
    name: "damage in the middle is taken for the end of the log",
    seeds: 300,
    inject: () => replaceMethod(ChecksummedFrameReader.prototype, "payloadsFrom", () => function* () {}),
  },
  {
    name: "nothing tells whether the last group was synced",
    seeds: 500,
    inject: () => replaceMethod(LogFiles.prototype, "mark", () => () => Promise.resolve()),
  },
  {
    name: "a log file goes while an entry in it is needed",
    seeds: 20,
    inject: () =>
      replaceMethod(LogFiles.prototype, "forgetUpTo", (original) =>
        function (this: LogFiles, index) {
          return original.call(this, index + 20);
        }),
  },
  {
    name: "the term, the vote and the base go with an old log file",
    seeds: 200,
    inject: () => replaceMethod(LogMetadata.prototype, "repeated", () => () => []),
  },
  {
    name: "a checkpoint replaces a newer snapshot",
    seeds: 200,
    inject: () =>
      replaceMethod(LogMetadata.prototype, "add", (original) =>
        function (this: LogMetadata, record) {
          original.call(this, record);
          if (record.kind === "checkpoint") this.checkpoint = record.checkpoint;
        }),
  },
];
