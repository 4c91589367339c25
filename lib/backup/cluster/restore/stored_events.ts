import { mkdirSync, renameSync } from "node:fs";
import { dirname, join } from "node:path";
import { Repository } from "../../../data/backup/mod.ts";
import { restoredEventsFolder } from "../../../host/home/mod.ts";
import { syncPath } from "../../../host/sys/mod.ts";
import { eventsBackupName } from "../node_events.ts";
import { dataFolder, type NodeWithEvents } from "../place/mod.ts";
import type { PlannedEvents } from "../restore_plan.ts";
import { StoredFolder } from "./stored_folder.ts";
import type { RestoreContext } from "./stored_service.ts";

/** The events of another node in the backup. The restored agent decides about their download (`lib/events`). */
export class StoredEvents {
  readonly #folder: StoredFolder;
  readonly #download: string;

  constructor(private readonly saved: NodeWithEvents, private readonly context: RestoreContext) {
    const { place, atMs, downloads } = context;
    const folder = dataFolder(eventsBackupName(saved.id));
    const source = `${place.access.place}/${folder}`;
    const open = async (): Promise<Repository> =>
      new Repository(source, place.storageOf(folder), await place.keyOf(folder), "place");
    let opened: Promise<Repository> | undefined;
    this.#folder = new StoredFolder(source, () => opened ??= open(), atMs);
    this.#download = join(downloads, `events-${saved.id}`);
  }

  /** Finds the state without downloading it. */
  async describe(): Promise<PlannedEvents> {
    return { ...await this.#folder.describe(), node: this.saved.node };
  }

  /** Downloads the newest intact state, and does not change the home. */
  async download(): Promise<PlannedEvents> {
    return { ...await this.#folder.download(this.#download), node: this.saved.node };
  }

  /** See `StoredService.distrustDamaged`. */
  async distrustDamaged({ isDamaged }: PlannedEvents): Promise<void> {
    if (isDamaged) await this.#folder.distrust();
  }

  /** Moves the download into the stage. */
  moveIntoPlace({ dataAtMs }: PlannedEvents): void {
    if (dataAtMs === null) return;
    const folder = restoredEventsFolder(this.context.stage);
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    renameSync(this.#download, join(folder, this.saved.id));
    for (const path of [folder, dirname(folder)]) syncPath(path);
  }
}
