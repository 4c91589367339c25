import { conditionFor, orElse, unmetCondition } from "../../base/mod.ts";
import type { BackupPlace, Repository } from "../../data/backup/mod.ts";
import type { Fleet } from "../../fleet/mod.ts";
import { type Announcement, announcementOf } from "./announcement.ts";
import { choiceOf } from "./choices.ts";
import { eventsBackupName } from "./node_events.ts";
import { readSettings } from "./settings_file.ts";

/** The dependencies of `ClusterPlaces`. */
export interface PlacesOptions {
  readonly fleet: Fleet;
  /** A rehearsal writes no backup. */
  readonly isDrill: boolean;
  /** The name of this node. */
  node(): string;
  /** See `BackupNode.openData`. */
  openData(service: string, announced: Announcement): Promise<Repository>;
}

/** Tells the owners of data where in the cluster's backup each folder of this node belongs. */
export class ClusterPlaces {
  #last: Announcement | undefined;
  /** Like `#last`, it outlasts the fleet. */
  #selfId: string | undefined;
  /** The services that other nodes have had too. They stay here, so that a node's absence begins no new snapshot. */
  readonly #shared = new Set<string>();

  constructor(private readonly options: PlacesOptions) {}

  /** Whether the cluster has a backup. */
  get isOn(): boolean {
    return this.#announced !== undefined;
  }

  /** Whether this node is the backup's writer. */
  get isWriter(): boolean {
    return this.isOn && this.#announced!.node === this.options.fleet.view?.self.id;
  }

  /** The place of the cluster's backup, in full if this node writes it. */
  get place(): string | undefined {
    // The announcement shortens a long path.
    return orElse(readSettings, undefined)?.place ?? this.#announced?.place;
  }

  /** Whether the user wants a host folder in the backup. */
  includes(path: string): boolean {
    return choiceOf(this.options.fleet, path) === true;
  }

  /** Whether the user has let the backup lack a folder. */
  excludes(path: string): boolean {
    return choiceOf(this.options.fleet, path) === false;
  }

  /** The place of a service's `[cell.data]`; undefined if the cluster has no backup. */
  ofService(service: string): BackupPlace | undefined {
    const announced = this.#announced;
    if (announced === undefined) return undefined;
    return { place: announced.place, id: announced.generation, open: () => this.options.openData(service, announced) };
  }

  /** The place of this node's folder of a service without `[cell.data]`, or of one of its host folders. */
  ofUncopied(service: string, hostPath: string | undefined): BackupPlace | undefined {
    const place = this.ofService(service);
    if (place === undefined) return undefined;
    const isShared = this.#isShared(service);
    const open = async (): Promise<Repository> => {
      const { hostFolderIn, sharedFolderIn, storedFolderIn, uncopiedAuthor } = await import("./place/mod.ts");
      const node = this.options.node();
      const ofService = await place.open();
      const repository = hostPath === undefined
        ? await (isShared ? sharedFolderIn : storedFolderIn)(ofService, node)
        : hostFolderIn(ofService, node, hostPath);
      // The service may have come from another node, or have had `[cell.data]`.
      await repository.adopt(uncopiedAuthor(node));
      return repository;
    };
    return { ...place, id: `${place.id} ${isShared}`, open };
  }

  /** The place of this node's events. Undefined on the writer, whose states have them. */
  ofEvents(): BackupPlace | undefined {
    const { view } = this.options.fleet;
    const writerId = this.#announced?.node;
    this.#selfId = view?.self.id ?? this.#selfId;
    if (writerId === undefined || this.#selfId === undefined || writerId === this.#selfId) return undefined;
    const writer = view?.node(writerId);
    // An earlier version refuses the folder.
    if (writer?.isLive && unmetCondition([conditionFor("0.5.0")], writer.labels) !== undefined) return undefined;
    return this.ofService(eventsBackupName(this.#selfId));
  }

  get #announced(): Announcement | undefined {
    const { fleet, isDrill } = this.options;
    // The fleet ends before the owners of data have stored their last writes.
    if (fleet.view !== undefined && !isDrill) this.#last = announcementOf(fleet);
    return this.#last;
  }

  /** Whether another node has the service too, and so a folder of its own. */
  #isShared(service: string): boolean {
    const { fleet } = this.options;
    if ((fleet.plan(service)?.shares.size ?? 0) > 1) this.#shared.add(service);
    return this.#shared.has(service);
  }
}
