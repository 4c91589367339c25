/** The record with which the writer tells the other nodes of the cluster's backup. */
import { shortened } from "../../base/mod.ts";
import type { ExtensionType, Fleet } from "../../fleet/mod.ts";
import type { WriterSettings } from "./settings_file.ts";

const CLUSTER_BACKUP: ExtensionType = { name: "cluster-backup", version: 1, signers: "managers" };
const BACKUP_DEPUTY: ExtensionType = { name: "backup-deputy", since: "0.5.0", version: 1, signers: "managers" };
/** The record only names the place in messages. So many characters of any kind fit into it. */
const PLACE_LENGTH_MAX = 120;

/** The writer of the cluster's backup. */
export interface Announcement {
  /** The id of the writer's node. */
  readonly node: string;
  readonly place: string;
  /** The name of its generation, which changes with the place and the key. */
  readonly generation: string;
  /** The id of the deputy's node, and the backup's public key, for which alone the deputy may have secrets sealed. */
  readonly deputy?: { readonly node: string; readonly publicKey: string };
}

/** Publishes this node's place, generation and deputy, or withdraws them. */
export function announce(fleet: Fleet, settings: WriterSettings | undefined): void {
  const text = settings && `${settings.generation} ${shortened(settings.place, PLACE_LENGTH_MAX)}`;
  fleet.view?.extensions.write(CLUSTER_BACKUP, "", Buffer.from(text ?? ""));
  const deputy = settings?.deputy && `${settings.deputy} ${settings.keys.publicKey}`;
  fleet.view?.extensions.write(BACKUP_DEPUTY, "", Buffer.from(deputy ?? ""));
}

/** The latest announcement of any node, unless it is `foreignAnnouncementOf`. */
export function announcementOf(fleet: Fleet): Announcement | undefined {
  const latest = latestAnnouncement(fleet);
  return latest === undefined || isForeign(fleet, latest) ? undefined : latest;
}

/** The announcement that a backup file without keys has brought from its cluster to a new one, which lacks that writer. */
export function foreignAnnouncementOf(fleet: Fleet): Announcement | undefined {
  const latest = latestAnnouncement(fleet);
  return latest !== undefined && isForeign(fleet, latest) ? latest : undefined;
}

function isForeign({ view }: Fleet, { node }: Announcement): boolean {
  return node !== view?.self.id && view?.node(node) === undefined;
}

function latestAnnouncement(fleet: Fleet): Announcement | undefined {
  const record = fleet.view?.extensions.read(CLUSTER_BACKUP).at(-1);
  if (record === undefined) return undefined;
  const text = new TextDecoder().decode(record.body.payload);
  const space = text.indexOf(" ");
  const announced = { node: record.writer, generation: text.slice(0, space), place: text.slice(space + 1) };
  const named = fleet.view!.extensions.read(BACKUP_DEPUTY).find(({ writer }) => writer === record.writer);
  const [node = "", publicKey] = new TextDecoder().decode(named?.body.payload).split(" ");
  return publicKey === undefined ? announced : { ...announced, deputy: { node, publicKey } };
}

/** The id of the node through which the place is reached now: the writer, or its deputy while only that is live. */
export function activeNodeOf(fleet: Fleet, { node, deputy }: Announcement): string {
  const isLive = (id: string): boolean => id === fleet.view?.self.id || fleet.view?.node(id)?.isLive === true;
  return deputy !== undefined && !isLive(node) && isLive(deputy.node) ? deputy.node : node;
}

/** Whether a node is the deputy of the cluster's backup. */
export function isBackupDeputy(fleet: Fleet, node: string): boolean {
  return announcementOf(fleet)?.deputy?.node === node;
}
