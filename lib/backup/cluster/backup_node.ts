import { existsSync, rmSync } from "node:fs";
import { isAbsolute } from "node:path";
import { amended, CellError, KeyedMutex, toCellError } from "../../base/mod.ts";
import type { PeerApi } from "../../cluster/peer_api/mod.ts";
import { BackupKey, Repository, type Storage } from "../../data/backup/mod.ts";
import { storeSnapshotFile } from "../../host/home/mod.ts";
import { BACKUP_KEY_SECRET } from "../../package/mod.ts";
import type { ClusterBackupApi, ClusterBackupRequest, ClusterBackupStatus } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { activeNodeOf, announce, type Announcement, announcementOf } from "./announcement.ts";
import { Briefing, Deputy, deputyNamed, statusFromAfar } from "./deputy/mod.ts";
import { settleLostWriter } from "./lost_writer.ts";
import { movingStorage } from "./moving_storage.ts";
import { isRecent } from "./node_versions.ts";
import { PeerStorage } from "./peer_storage.ts";
import { dataFolder, Place, type PlaceAccess, secretsOfFolder } from "./place/mod.ts";
import { assertMayWrite, assertOwnKey, assertUsable, secretsBefore, writtenElsewhere } from "./start_checks.ts";
import { readSettings, settingsFile, type WriterSettings, writeSettings } from "./settings_file.ts";
import { coverageOf, type Survey, surveyCluster, Writing, type WritingNode, type Written } from "./writer/mod.ts";

const RESUME_ADVICE = `To go on, run cell backup --to with its place, and its key as ${BACKUP_KEY_SECRET}`;

/** This node's part in the cluster's backup: as its writer, as the deputy, or as an owner of data. */
export class BackupNode implements Omit<ClusterBackupApi, "chooseForBackup"> {
  readonly deputy: Deputy;
  #writing: Writing | undefined;
  #briefing: Briefing | undefined;
  /** Why the stored settings are unusable. */
  #failure: string | undefined;
  readonly #changes = new KeyedMutex();

  constructor(private readonly options: WritingNode) {
    this.deputy = new Deputy(options);
  }

  /** Goes on with the stored settings, if there are any. */
  async resume(): Promise<void> {
    try {
      await this.deputy.resume();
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
      return announced ? await statusFromAfar(this.options, announced, () => this.writtenAsDeputy()) : null;
    }
    const writing = this.#writing;
    const found = await writing?.written() ?? coverageOf(await surveyCluster(this.options, undefined));
    const written = { ...found, problem: this.#obstacle() ?? found.problem };
    const place = writing?.settings.place ?? announced?.place ?? "an unknown place";
    return { place, node: cluster.name, written, ...this.#briefing && { deputy: this.#briefing.status } };
  }

  /** Throws UNAVAILABLE unless this node has the settings of a deputy. */
  async writtenAsDeputy(): Promise<Written> {
    if (this.deputy.writing !== undefined) return await this.deputy.writing.written();
    throw new CellError("UNAVAILABLE", "the credentials have not reached it");
  }

  setBackupDeputy(name: string | null, place: string, isTrial: boolean): Promise<void> {
    return this.#changes.run("", async () => {
      await assertMayWrite(this.options);
      const deputy = name === null ? undefined : await deputyNamed(this.options, place, name);
      if (isTrial) return;
      const writing = this.#writing;
      if (writing?.settings.place !== place) throw new CellError("ABORTED", `this node does not write ${place}`);
      const settings = { ...writing.settings, deputy };
      writeSettings(settings);
      this.#write(settings, writing.place);
      announce(this.options.fleet, settings);
    });
  }

  async undecidedFolders(): Promise<Survey["undecided"]> {
    return (await surveyCluster(this.options, undefined)).undecided;
  }

  startClusterBackup(request: ClusterBackupRequest, isTrial: boolean): Promise<void> {
    return this.#changes.run("", async () => {
      await assertMayWrite(this.options);
      const { place: address } = request;
      if (!address.startsWith("s3://") && !isAbsolute(address)) {
        throw new CellError("INVALID_ARGUMENT", `expected s3://BUCKET/PREFIX or an absolute path, found ${address}`);
      }
      const before = this.#writing?.settings.place === address ? this.#writing.settings : undefined;
      const variables = Object.keys(request.variables).length > 0 ? request.variables : before?.variables ?? {};
      const keys = request.keys ?? before?.keys;
      if (keys === undefined) {
        throw new CellError("INVALID_ARGUMENT", `this node does not have the keys of that place. ${RESUME_ADVICE}`);
      }
      const changesKey = before !== undefined && keys.secret !== before.keys.secret;
      if (changesKey && !request.replacesKey) throw new CellError("ABORTED", "the place is written with another key");
      const access = { ...before, isMountPoint: undefined, place: address, variables, keys: before?.keys ?? keys };
      const place = await (before ? Place.open(access, before.generation) : Place.openWithEarlierKeys(access));
      if (before !== undefined) await place.assertOwn();
      else await Promise.all([assertUsable(this.options, place), assertOwnKey(this.options, keys)]);
      if (changesKey) await assertOwnKey(this.options, keys);
      const rekeyed = changesKey &&
        { ...place.knownAccess, keys, earlierSecrets: await secretsBefore(this.options, before) };
      await place.probe();
      if (isTrial) return;
      if (rekeyed) return await this.#changeKey(rekeyed);
      // The announcement is a record, also on a machine that has no service yet.
      await this.options.fleet.opened("starting the backup");
      const settings = { ...place.knownAccess, generation: before?.generation ?? await place.beginGeneration() };
      writeSettings(settings);
      this.#write(settings, place);
      announce(this.options.fleet, settings);
    });
  }

  async bucketWarning(): Promise<string | null> {
    return await this.#writing?.place.bucketWarning() ?? null;
  }

  /** The settings come first: after a crash, the next agent begins the generation that they name. */
  async #changeKey(access: PlaceAccess): Promise<void> {
    const settings = { ...access, generation: await (await Place.open(access)).nextGeneration() };
    const place = await Place.open(settings, settings.generation);
    writeSettings(settings);
    this.#write(settings, place);
  }

  stopClusterBackup(): Promise<void> {
    return this.#changes.run("", async () => {
      const status = await this.clusterBackup();
      if (status !== null && status.node !== this.options.cluster.name) throw writtenElsewhere(status.node);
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
    return (this.#writing ?? this.deputy.writing)?.findings() ?? [];
  }

  /** See `BackupWriter.flush`. */
  async flush(): Promise<void> {
    await (this.#writing ?? this.deputy.writing)?.writer?.flush();
  }

  /** Ends the uploads of the home. */
  stopUploads(): void {
    this.#writing?.stop();
    this.deputy.stop();
  }

  #forget(): void {
    this.#writing?.stop();
    this.#writing = this.#briefing = this.#failure = undefined;
  }

  /** Opens the backup of a service's data for its owner on this node. Each request goes to the node that is active then. */
  async openData(service: string, announced: Announcement): Promise<Repository> {
    const { cluster, fleet } = this.options;
    const { generation, place } = announced;
    let node = announced.node;
    let isHere = this.#isSelf(node);
    const peer = (): PeerApi => cluster.networkFor("reaching the backup").remoteNodes.agentOf(node);
    const remote = new PeerStorage(peer, service, generation);
    const route = (): Storage => {
      // The fleet ends before the owners of data have stored their last writes.
      const current = announcementOf(fleet);
      if (current?.generation === generation) isHere = this.#isSelf(node = activeNodeOf(fleet, current));
      return isHere ? this.dataStorage(service, generation) : remote;
    };
    const ask = async (): Promise<[string, string[]]> => [
      await peer().backupSecret(service, generation),
      isRecent(fleet, node) ? await peer().earlierBackupSecrets(service, generation) : [],
    ];
    const secrets = await Promise.try(() => route() === remote ? ask() : this.dataSecrets(service, generation))
      .catch((error: unknown) => {
        const cause = toCellError(error);
        throw amended(cause, { message: `asking ${this.#nameOf(node)}, which writes it: ${cause.message}` });
      });
    return new Repository(place, movingStorage(route), await BackupKey.derive(...secrets), "place");
  }

  /** The keys of a service's data. Throws UNAVAILABLE unless this node writes that generation. */
  dataSecrets(service: string, generation: string): [string, string[]] {
    return secretsOfFolder(this.#required(generation).settings, dataFolder(service));
  }

  /** A service's folder of the place. It follows a change of credentials. Its methods throw like `dataSecrets`. */
  dataStorage(service: string, generation: string): Storage {
    return movingStorage(() => this.#required(generation).place.storageOf(dataFolder(service)));
  }

  #write(settings: WriterSettings, place: Place): void {
    this.#forget();
    const writing = this.#writing = new Writing(this.options, settings, place, false);
    this.#briefing = settings.deputy === undefined ? undefined : new Briefing(this.options, writing, settings.deputy);
    writing.start(() => {
      if (this.#writing !== writing) return;
      announce(this.options.fleet, settings);
      this.#briefing?.tick();
    });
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
    const writing = [this.#writing, this.deputy.writing].find((one) => one?.settings.generation === generation);
    if (writing !== undefined) return writing;
    throw new CellError("UNAVAILABLE", `the backup ${this.#obstacle() ?? "has just ended or moved"}`);
  }

  #isSelf(node: string): boolean {
    return node === this.options.fleet.view?.self.id;
  }

  #nameOf(node: string): string {
    return this.options.fleet.view?.node(node)?.name ?? node;
  }
}
