/** Adds the files of a deputy's state to those of the restored writer. */
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { importSettings, SealKey } from "../../../fleet/artifacts/mod.ts";
import { mergeRecordFiles } from "../../../fleet/mod.ts";
import { recordsFile, storeSnapshotFile } from "../../../host/home/mod.ts";
import { type DatedState, hasLaterStore, type SavedPart, type State } from "../place/mod.ts";
import { unpackPart } from "./forged_states.ts";

/** The parts that both nodes have, each with a content of its own. */
const MERGED_PARTS: readonly string[] = ["records", "store"];

/** Returns the parts of the deputy's state that a restore needs beside the writer's. */
export function addedParts(writer: DatedState, deputy: State): SavedPart[] {
  return deputy.parts.filter(({ name }) =>
    name === "store" ? hasLaterStore(deputy, writer) : !writer.parts.some((part) => part.name === name)
  );
}

/** Unpacks the `archives`, by the names of their parts, into `stage`, which has the writer's files. */
export async function addDeputyFiles(
  archives: ReadonlyMap<string, string>,
  stage: string,
  key: SealKey,
): Promise<void> {
  const folder = join(stage, "deputy");
  mkdirSync(folder, 0o700);
  for (const [name, archive] of archives) await unpackPart(archive, MERGED_PARTS.includes(name) ? folder : stage);
  const both = (path: string): { from: string; to: string } => ({ from: join(folder, path), to: join(stage, path) });
  const [records, snapshot] = [both(basename(recordsFile())), both(basename(storeSnapshotFile()))];
  mergeRecordFiles(records.from, records.to);
  importSettings(both("sealed"), key, SealKey.load(join(stage, "keys")));
  if (existsSync(snapshot.from)) renameSync(snapshot.from, snapshot.to);
  rmSync(folder, { recursive: true });
}
