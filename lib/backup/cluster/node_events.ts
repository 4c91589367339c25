/** The record with which a node says whether it stores events, and the name under which it backs them up. */
import { tolerating } from "../../base/mod.ts";
import type { ExtensionType, Fleet } from "../../fleet/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { announcementOf } from "./announcement.ts";
import type { NodeWithEvents } from "./place/mod.ts";

const BACKUP_EVENTS: ExtensionType = { name: "backup-events", since: "0.5.0", version: 1, signers: "members" };

/** Stands for a service's name in the place, so that each node's events have a folder and a key of their own. */
export function eventsBackupName(nodeId: string): string {
  return `${NUCLEUS}/nodes/${nodeId}`;
}

/** Says whether the backup needs this node's events. Without room for the record, the backup stays incomplete. */
export function announceEvents(fleet: Fleet, hasEvents: boolean): void {
  const payload = announcementOf(fleet) === undefined ? new Uint8Array() : Uint8Array.of(Number(hasEvents));
  tolerating(["RESOURCE_EXHAUSTED"], () => fleet.view?.extensions.write(BACKUP_EVENTS, "", payload));
}

/** Whether the backup needs a node's events, by its id. A node that is missing here has not said so yet. */
export function announcedEvents(fleet: Fleet): Map<string, boolean> {
  return new Map(fleet.view?.extensions.read(BACKUP_EVENTS).map(({ writer, body }) => [writer, body.payload[0] === 1]));
}

/** The name of the writer, if it is another node and has events. They are part of its own states. */
export function otherWriterWithEvents(fleet: Fleet): string[] {
  const id = announcementOf(fleet)?.node;
  if (id === undefined || id === fleet.view?.self.id || !announcedEvents(fleet).get(id)) return [];
  return [fleet.view!.node(id)?.name ?? id];
}

/** The members whose events have a folder of their own, in a stable order. */
export function nodesWithEvents(fleet: Fleet): NodeWithEvents[] {
  const writer = announcementOf(fleet)?.node;
  const ids = [...announcedEvents(fleet)].filter(([id, hasEvents]) => hasEvents && id !== writer).map(([id]) => id);
  return ids.sort().flatMap((id) => fleet.view!.node(id) ?? []).map(({ id, name }) => ({ id, node: name }));
}
