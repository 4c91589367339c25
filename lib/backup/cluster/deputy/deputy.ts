import { rmSync } from "node:fs";
import { logFailure, repeatAligned, SECOND } from "../../../base/mod.ts";
import { storeSnapshotFile } from "../../../host/home/mod.ts";
import { outsideCalls } from "../../../rpc/mod.ts";
import { activeNodeOf, announcementOf } from "../announcement.ts";
import { Place } from "../place/mod.ts";
import { deputyFile, readDeputySettings, writeDeputySettings, type WriterSettings } from "../settings_file.ts";
import { Writing, type WritingNode } from "../writer/mod.ts";

const LOOK_MS = 3 * SECOND;

/** The deputy's side: it keeps the writer's settings for as long as it is named, and uploads while the writer is away. */
export class Deputy {
  /** Undefined unless this node is the deputy. */
  writing: Writing | undefined;
  #looking: AbortController | undefined;

  constructor(private readonly node: WritingNode) {}

  /** Goes on with the stored settings, if there are any. */
  async resume(): Promise<void> {
    const settings = readDeputySettings();
    if (settings !== undefined) await this.#serve(settings);
  }

  /** Implements `PeerApi.briefBackupDeputy`. The caller must have checked that the writer has sent it. */
  async accept(settings: WriterSettings, wholeAtMs: number | undefined): Promise<void> {
    if (!Bun.deepEquals(settings, this.writing?.settings)) {
      writeDeputySettings(settings);
      await this.#serve(settings);
    }
    this.writing?.completeness.inherit(wholeAtMs);
  }

  /** Ends the uploads. The owners of data can still store their last writes. */
  stop(): void {
    this.#looking?.abort();
    this.writing?.stop();
  }

  async #serve(settings: WriterSettings): Promise<void> {
    const { fleet, log } = this.node;
    const place = await Place.open(settings, settings.generation);
    this.stop();
    const writing = this.writing = new Writing(this.node, settings, place, true);
    const { signal } = this.#looking = new AbortController();
    const look = (): void => void logFailure(log, "error: acting as the backup's deputy", () => this.#look(writing));
    // Until a starting node has heard from the others, they all seem to be away.
    void fleet.informed().then(() => outsideCalls(() => repeatAligned(LOOK_MS, signal, look)));
  }

  #look(writing: Writing): void {
    const { fleet } = this.node;
    if (fleet.view === undefined) return;
    const announced = announcementOf(fleet);
    const self = fleet.view.self.id;
    if (announced?.deputy?.node !== self) return this.#resign();
    if (activeNodeOf(fleet, announced) === self) return writing.start();
    writing.pause();
    writing.collector.collect();
  }

  #resign(): void {
    rmSync(deputyFile(), { force: true });
    this.stop();
    this.writing = undefined;
    rmSync(storeSnapshotFile(), { force: true });
  }
}
