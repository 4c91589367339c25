/**
 * The record that the backup's writer has been removed from the cluster. Its announcement vanishes with it, so without
 * this record the backup would end as silently as one that was turned off.
 */
import type { ExtensionType, Fleet } from "../../fleet/mod.ts";
import { BACKUP_KEY_SECRET } from "../../package/mod.ts";
import { announcementOf, foreignAnnouncementOf } from "./announcement.ts";

const LOST_WRITER: ExtensionType = { name: "backup-writer-lost", version: 1, signers: "managers" };
/** The payload is the place, or begins with this word, which ends the alarm. An empty one would only withdraw this node's own statement. */
const SETTLED = "settled";

/** A phrase that follows "the cluster's backup". */
export const LOST_WRITER_PROBLEM: string =
  "has ended, because the node that wrote it is no longer a member. On an authority, " +
  `run cell backup --to with its place and its key as ${BACKUP_KEY_SECRET}, with a new place, or with off`;

/** A backup whose writer is no longer a member. */
export interface LostWriter {
  readonly place: string;
  /** The id of the node that has recorded the loss last. Only that node reports it, so that there is one alarm. */
  readonly witness: string;
}

/** Records the loss if one of these nodes writes the backup. To be called while their records still count. */
export function noteRemovals(fleet: Fleet, removed: readonly string[]): void {
  const announced = announcementOf(fleet) ?? foreignAnnouncementOf(fleet);
  const latest = fleet.view?.extensions.read(LOST_WRITER).at(-1);
  if (announced !== undefined && removed.includes(announced.node)) {
    fleet.view?.extensions.write(LOST_WRITER, "", Buffer.from(announced.place));
    // The removal is on disk already, so a crash before the next write of the records would end the backup in silence.
    void fleet.flushed();
  } else if (latest !== undefined && removed.includes(latest.writer) && lostWriterOf(fleet) === undefined) {
    // The statement that has ended the alarm is about to vanish, and an older one would raise it again.
    settleLostWriter(fleet);
  }
}

/** Undefined while a node writes the backup, and after the user has turned it off. */
export function lostWriterOf(fleet: Fleet): LostWriter | undefined {
  const record = fleet.view?.extensions.read(LOST_WRITER).at(-1);
  if (announcementOf(fleet) !== undefined) return undefined;
  if (record === undefined) {
    const foreign = foreignAnnouncementOf(fleet);
    return foreign && { place: foreign.place, witness: fleet.view!.self.id };
  }
  const place = new TextDecoder().decode(record.body.payload);
  return place.startsWith(SETTLED) ? undefined : { place, witness: record.writer };
}

/** Ends the alarm on all nodes. */
export function settleLostWriter(fleet: Fleet): void {
  const { extensions } = fleet.view ?? {};
  // An unchanged payload would keep its time, and so lose against a node that has heard of the removal late.
  const hasAlarm = extensions?.read(LOST_WRITER).length || foreignAnnouncementOf(fleet) !== undefined;
  if (hasAlarm) extensions?.write(LOST_WRITER, "", Buffer.from(`${SETTLED} ${Date.now()}`));
}
