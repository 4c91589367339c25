import { toCellError } from "../../base/mod.ts";
import type { ChangeReader } from "../capture/mod.ts";
import { FileTable } from "../changes/mod.ts";
import type { CopyLink, LinkOwner } from "./copy_link.ts";
import type { CopyName } from "./owner_record.ts";
import type { ReservationWriter } from "./reservation_writer.ts";

interface SilentOwner extends LinkOwner {
  readonly links: ReadonlyMap<string, CopyLink>;
}

/**
 * Confirms tickets for the silent followers of reserved data, while the folder equals their copies. A new worker asks for
 * a sync before its first answer, so an owner that is cut off could otherwise not read after a restart.
 */
export class SilentCopies {
  #reader: ChangeReader | undefined;
  #comparedTicket = 0;
  #isReviewing = false;
  #isClosed = false;
  #lastError: string | undefined;

  constructor(private readonly owner: SilentOwner, private readonly reservation: ReservationWriter) {}

  /** Stores the checksums of the in-sync followers, as far as they are known. Throws the disk's errors. */
  async saveChecksums(): Promise<void> {
    const { owner: { ports: { disk } }, reservation } = this;
    const wasClosed = this.#isClosed;
    const replicated = new Map<string, string>();
    for (const [, table] of this.#unsavedTables) replicated.set(table.checksum, await disk.replicatedChecksum(table));
    // The release of the data has taken over, and stores the copy's state itself.
    if (this.#isClosed !== wasClosed) return;
    // A batch may have begun meanwhile, and then the checksum no longer describes that follower.
    const added = this.#unsavedTables.filter(([, { checksum }]) => replicated.has(checksum))
      .map(([id, { checksum }]) => [id, replicated.get(checksum)!]);
    if (added.length > 0) {
      await reservation.saveCopied({ ...reservation.copiedChecksums, ...Object.fromEntries(added) });
    }
  }

  /** Compares the folder with the copies, if all are silent. Call it periodically. Never throws. */
  async review(): Promise<void> {
    if (this.#isReviewing) return;
    if (!this.#areSilent) return this.#dropReader();
    this.#isReviewing = true;
    try {
      await this.saveChecksums();
      await this.#compare();
    } catch (error) {
      this.#dropReader();
      const { message } = toCellError(error);
      if (this.#isClosed || message === this.#lastError) return;
      this.#lastError = message;
      this.owner.ports.log(`warn: comparing its files with the copies: ${message}`);
    } finally {
      this.#isReviewing = false;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#dropReader();
  }

  /** The known tables of the followers whose checksums the reservation lacks. */
  get #unsavedTables(): [id: string, table: FileTable][] {
    const { owner: { links }, reservation } = this;
    if (reservation.current === undefined) return [];
    return this.#followers.flatMap(({ id, node }): [string, FileTable][] => {
      const link = links.get(node);
      return !reservation.copiedChecksums?.[id] && link?.id === id && link.copied ? [[id, link.copied]] : [];
    });
  }

  get #followers(): CopyName[] {
    const { inSync, owner } = this.owner.record;
    return inSync.filter(({ id }) => id !== owner);
  }

  get #areSilent(): boolean {
    const followers = this.#followers;
    return followers.length > 0 && followers.every(({ node }) => this.owner.links.get(node)?.isSilent);
  }

  async #compare(): Promise<void> {
    const { owner, owner: { ticket }, reservation } = this;
    if (this.#isClosed || reservation.copiedChecksums === undefined || ticket === this.#comparedTicket) return;
    const reader = this.#reader ??= owner.capture.reader(new FileTable());
    // Reading updates the reader's table.
    for await (const _changes of reader.read());
    this.#comparedTicket = ticket;
    for (const { id } of this.#followers) {
      if (reader.table.checksum === reservation.copiedChecksums?.[id]) owner.onSynced(id, ticket);
    }
  }

  #dropReader(): void {
    this.#reader?.[Symbol.dispose]();
    this.#reader = undefined;
  }
}
