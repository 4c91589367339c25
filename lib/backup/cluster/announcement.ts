/** The record with which the writer tells the other nodes of the cluster's backup. */
import { shortened } from "../../base/mod.ts";
import type { ExtensionType, Fleet } from "../../fleet/mod.ts";

const CLUSTER_BACKUP: ExtensionType = { name: "cluster-backup", version: 1, signers: "managers" };
/** The record only names the place in messages. So many characters of any kind fit into it. */
const PLACE_LENGTH_MAX = 120;

/** The writer of the cluster's backup. */
export interface Announcement {
  /** The id of the writer's node. */
  readonly node: string;
  readonly place: string;
  /** The name of its generation, which changes with the place and the key. */
  readonly generation: string;
}

/** Publishes this node's place and generation, or withdraws them. */
export function announce(fleet: Fleet, settings: { place: string; generation: string } | undefined): void {
  const text = settings && `${settings.generation} ${shortened(settings.place, PLACE_LENGTH_MAX)}`;
  fleet.view?.extensions.write(CLUSTER_BACKUP, "", Buffer.from(text ?? ""));
}

/** The latest announcement of any node. */
export function announcementOf(fleet: Fleet): Announcement | undefined {
  const record = fleet.view?.extensions.read(CLUSTER_BACKUP).at(-1);
  if (record === undefined) return undefined;
  const text = new TextDecoder().decode(record.body.payload);
  const space = text.indexOf(" ");
  return { node: record.writer, generation: text.slice(0, space), place: text.slice(space + 1) };
}
