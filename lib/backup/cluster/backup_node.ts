import { existsSync, rmSync } from "node:fs";
import { isAbsolute } from "node:path";
import { amended, CellError, KeyedMutex, toCellError } from "../../base/mod.ts";
import type { PeerApi } from "../../cluster/peer_api/mod.ts";
import { BackupKey, Repository, type Storage } from "../../data/backup/mod.ts";
import { storeSnapshotFile } from "../../host/home/mod.ts";
import { BACKUP_KEY_SECRET } from "../../package/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { ClusterBackupApi, ClusterBackupRequest, ClusterBackupStatus } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { announce, type Announcement, announcementOf } from "./announcement.ts";
import { settleLostWriter } from "./lost_writer.ts";
import { PeerStorage } from "./peer_storage.ts";
import { dataFolder, Place, secretOfFolder } from "./place/mod.ts";
import { assertMayWrite, assertOwnKey, assertUsable, writtenElsewhere } from "./start_checks.ts";
import { readSettings, settingsFile, type WriterSettings, writeSettings } from "./settings_file.ts";
import { BackupWriter, Collector, Completeness, type Survey, surveyCluster, type SurveyedNode } from "./writer/mod.ts";

const RESUME_ADVICE = `To go on, run cell backup --to with its place, and its key as ${BACKUP_KEY_SECRET}`;

/** The dependencies of a `BackupNode`. */
export interface BackupNodeOptions extends SurveyedNode {
  /** See `AgentOptions.backupCommand`. */
  readonly command: readonly string[];
  log(line: string): void;
}

interface Writing {
  readonly settings: WriterSettings;
  readonly place: Place;
  readonly writer: BackupWriter;
  readonly collector: Collector;
  readonly completeness: Completeness;
}

/** This node's part in the cluster's backup: as its writer, or as an owner of data. */
export class BackupNode implements Omit<ClusterBackupApi, "chooseForBackup"> {
  #writing: Writing | undefined;
  /** Why the stored settings are unusable. */
  #failure: string | undefined;
  readonly #changes = new KeyedMutex();

  constructor(private readonly options: BackupNodeOptions) {}

  /** Goes on with the stored settings, if there are any. */
  async resume(): Promise<void> {
    try {
      const settings = readSettings();
      if (settings === undefined) return;
      this.#write(settings, await Place.open(settings, settings.generation));
      await this.options.fleet.informed();
      announce(this.options.fleet, settings);
    } catch (error) {
      this.#failure = `fails: ${toCellError(error).message}`;
    }
  }

  async clusterBackup(): Promise<ClusterBackupStatus | null> {
    const { cluster, fleet } = this.options;
    await fleet.loaded();
    const announced = announcementOf(fleet);
    if (!existsSync(settingsFile()) && !this.#isSelf(announced?.node ?? "")) {
      return announced ? { place: announced.place, node: this.#nameOf(announced.node), written: null } : null;
    }
    const { settings, writer, collector, completeness } = this.#writing ?? {};
    const survey = await surveyCluster(this.options, collector);
    const { facts: { services, uncovered }, excluded } = survey;
    const written = {
      completeAt: null,
      ...await completeness?.review(survey, () => writer!),
      problem: this.#obstacle() ?? writer?.problem ?? collector?.problem ?? null,
      services: services.filter(({ backup, isRemoved }) => backup === "cluster" && !isRemoved).map(({ name }) => name),
      uncovered: [...uncovered],
      excluded,
    };
    return { place: settings?.place ?? announced?.place ?? "an unknown place", node: cluster.name, written };
  }

  async undecidedFolders(): Promise<Survey["undecided"]> {
    return (await surveyCluster(this.options, undefined)).undecided;
  }

  startClusterBackup(request: ClusterBackupRequest, isTrial: boolean): Promise<void> {
    return this.#changes.run("", async () => {
      await assertMayWrite(this.options);
      const { place: address, variables } = request;
      if (!address.startsWith("s3://") && !isAbsolute(address)) {
        throw new CellError("INVALID_ARGUMENT", `expected s3://BUCKET/PREFIX or an absolute path, found ${address}`);
      }
      const before = this.#writing?.settings.place === address ? this.#writing.settings : undefined;
      const keys = request.keys ?? before?.keys;
      if (keys === undefined) {
        throw new CellError("INVALID_ARGUMENT", `this node does not have the keys of that place. ${RESUME_ADVICE}`);
      }
      if (before !== undefined && keys.secret !== before.keys.secret) {
        throw new CellError(
          "FAILED_PRECONDITION",
          "the place is written with another key. A new key needs a new place",
        );
      }
      const access = { place: address, variables, keys };
      const place = await Place.open(access, before?.generation);
      if (before !== undefined) await place.assertOwn();
      else await Promise.all([assertUsable(this.options, place), assertOwnKey(this.options, keys)]);
      await place.probe();
      if (isTrial) return;
      // The announcement is a record, also on a machine that has no service yet.
      await this.options.fleet.opened("starting the backup");
      const settings = { ...place.knownAccess, generation: before?.generation ?? await place.beginGeneration() };
      writeSettings(settings);
      this.#write(settings, place);
    });
  }

  async bucketWarning(): Promise<string | null> {
    return await this.#writing?.place.bucketWarning() ?? null;
  }

  stopClusterBackup(): Promise<void> {
    return this.#changes.run("", async () => {
      const status = await this.clusterBackup();
      if (status?.written === null) throw writtenElsewhere(status.node);
      rmSync(settingsFile(), { force: true });
      this.#forget();
      rmSync(storeSnapshotFile(), { force: true });
      announce(this.options.fleet, undefined);
      settleLostWriter(this.options.fleet);
    });
  }

  findings(): KnownFinding[] {
    const obstacle = this.#obstacle();
    if (obstacle !== undefined) return [{ code: "backup-down", text: `the cluster's backup ${obstacle}` }];
    const { writer, collector, completeness } = this.#writing ?? {};
    const problem = writer?.problem === undefined ? collector?.problem : undefined;
    const ofWriter: KnownFinding[] = problem === undefined
      ? writer?.findings() ?? []
      : [{ code: "backup-failing", text: `the cluster's backup ${problem}` }];
    return [...ofWriter, ...completeness?.findings() ?? []];
  }

  /** See `BackupWriter.flush`. */
  async flush(): Promise<void> {
    await this.#writing?.writer.flush();
  }

  /** Ends the uploads of the home. */
  stopUploads(): void {
    this.#writing?.writer[Symbol.dispose]();
    this.#writing?.collector[Symbol.dispose]();
    this.#writing?.completeness.store();
  }

  #forget(): void {
    this.stopUploads();
    this.#writing = this.#failure = undefined;
  }

  /** Opens the backup of a service's data for its owner on this node. */
  async openData(service: string, { node, generation, place }: Announcement): Promise<Repository> {
    const isHere = this.#isSelf(node);
    const peer = (): PeerApi => this.options.cluster.networkFor("reaching the backup").remoteNodes.agentOf(node);
    const secret = await Promise.try(() =>
      isHere ? this.dataSecret(service, generation) : peer().backupSecret(service, generation)
    )
      .catch((error: unknown) => {
        const cause = toCellError(error);
        throw amended(cause, { message: `asking ${this.#nameOf(node)}, which writes it: ${cause.message}` });
      });
    const storage = isHere ? this.dataStorage(service, generation) : new PeerStorage(peer, service, generation);
    return new Repository(place, storage, await BackupKey.derive(secret), "place");
  }

  /** The key of a service's data. Throws UNAVAILABLE unless this node writes that generation. */
  dataSecret(service: string, generation: string): string {
    return secretOfFolder(this.#required(generation).settings.keys, dataFolder(service));
  }

  /** A service's folder of the place. It follows a change of credentials. Its methods throw like `dataSecret`. */
  dataStorage(service: string, generation: string): Storage {
    const current = (): Storage => this.#required(generation).place.storageOf(dataFolder(service));
    return {
      put: async (name, bytes) => await current().put(name, bytes),
      get: async (name) => await current().get(name),
      has: async (name) => await current().has(name),
      list: (folder) => current().list(folder),
      remove: async (name) => await current().remove(name),
    };
  }

  #write(settings: WriterSettings, place: Place): void {
    const { command, log, fleet } = this.options;
    const collector = new Collector(this.options, Uint8Array.fromHex(settings.keys.publicKey));
    const survey = async (): Promise<Survey> => {
      await fleet.informed();
      if (this.#writing?.settings === settings) announce(fleet, settings);
      collector.collect();
      const found = await surveyCluster(this.options, collector);
      completeness.follow(found, () => writer);
      return found;
    };
    this.#forget();
    const completeness = new Completeness(this.options, settings.generation);
    const writer: BackupWriter = outsideCalls(() => new BackupWriter({ settings, place, command, survey, log }));
    this.#writing = { settings, place, writer, collector, completeness };
  }

  /** Why this node does not write the backup that it should. */
  #obstacle(): string | undefined {
    const node = announcementOf(this.options.fleet)?.node;
    if (node === undefined || this.#failure !== undefined) return this.#failure;
    if (this.#writing === undefined) return this.#isSelf(node) ? `has lost its settings. ${RESUME_ADVICE}` : undefined;
    return this.#isSelf(node)
      ? undefined
      : `gets no data, because ${this.#nameOf(node)} has begun another one. Run cell backup --to off here`;
  }

  #required(generation: string): Writing {
    if (this.#writing?.settings.generation === generation) return this.#writing;
    throw new CellError("UNAVAILABLE", `the backup ${this.#obstacle() ?? "has just ended or moved"}`);
  }

  #isSelf(node: string): boolean {
    return node === this.options.fleet.view?.self.id;
  }

  #nameOf(node: string): string {
    return this.options.fleet.view?.node(node)?.name ?? node;
  }
}
