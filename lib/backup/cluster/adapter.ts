import { existsSync } from "node:fs";
import { CellError } from "../../base/mod.ts";
import type { PeerCaller } from "../../cluster/peer_api/mod.ts";
import type { Storage } from "../../data/backup/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { ClusterBackupApi, ClusterBackupRequest, ClusterBackupStatus } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { announcementOf } from "./announcement.ts";
import type { BackupNode } from "./backup_node.ts";
import { choose, isSingleFile } from "./choices.ts";
import { ClusterPlaces } from "./cluster_places.ts";
import { LOST_WRITER_PROBLEM, lostWriterOf, noteRemovals } from "./lost_writer.ts";
import { eventsBackupName } from "./node_events.ts";
import { deputyFile, settingsFile } from "./settings_file.ts";
import type { WritingNode } from "./writer/mod.ts";

/** The dependencies of a `ClusterBackupAdapter`. */
export interface ClusterBackupOptions extends WritingNode {
  /** The agent's part of a restore: whether it is a rehearsal, and the takeover of the restored data. */
  readonly restored: { readonly isDrill: boolean; finish(): Promise<void> };
  /** The nodes that may read a service's secrets. */
  readersOf(service: string): readonly { readonly id: string }[];
}

/** Connects the cluster's backup with this agent. Its code is loaded only on a node that takes part. */
export class ClusterBackupAdapter implements ClusterBackupApi {
  readonly places: ClusterPlaces;
  #loading: Promise<BackupNode> | undefined;
  #node: BackupNode | undefined;

  constructor(private readonly options: ClusterBackupOptions) {
    this.places = new ClusterPlaces({
      fleet: options.fleet,
      isDrill: options.restored.isDrill,
      node: () => options.cluster.name,
      openData: async (service, announced) => await (await this.#load()).openData(service, announced),
    });
    options.fleet.subscribe({ onRemovals: (nodes) => noteRemovals(options.fleet, nodes) });
    const storage = async (caller: PeerCaller, service: string, generation: string): Promise<Storage> =>
      (await this.#loadFor(caller, service)).dataStorage(service, generation);
    options.cluster.answer({
      sealedForBackup({ node }, id, publicKey) {
        const { fleet, artifacts } = options;
        const { node: writer, deputy } = announcementOf(fleet) ?? {};
        // With a key of its own choice, a stolen deputy could read all secrets.
        const mayAsk = writer === node || (deputy?.node === node && deputy.publicKey === publicKey.toHex());
        if (mayAsk) return artifacts.backupGrants.serve(id, node, publicKey);
        throw new CellError("PERMISSION_DENIED", "the node is not known to write the cluster's backup");
      },
      async *backupProgress({ node }) {
        const { node: writer, deputy } = announcementOf(options.fleet) ?? {};
        if (writer !== node && deputy?.node !== node) {
          throw new CellError("PERMISSION_DENIED", "it has not heard that this node writes the cluster's backup");
        }
        for (
          const { service, hostPath = "", completeAt, problem, isOutsideVolumes = false } of await options.progress()
        ) {
          const completeAtMs = completeAt?.getTime() ?? 0;
          yield { service, hostPath, completeAtMs, problem: problem?.toWellFormed() ?? "", isOutsideVolumes };
        }
      },
      briefBackupDeputy: async ({ node }, settings, wholeAtMs) => {
        const { node: writer, deputy } = announcementOf(options.fleet) ?? {};
        if (writer !== node || deputy?.node !== options.fleet.view?.self.id) {
          throw new CellError("PERMISSION_DENIED", "it has not heard that it is this node's deputy");
        }
        await (await this.#load()).deputy.accept(JSON.parse(settings), wholeAtMs || undefined);
      },
      backupDeputyStatus: async () => JSON.stringify(await (await this.#load()).writtenAsDeputy()),
      backupSecret: async (caller, service, generation) =>
        (await this.#loadFor(caller, service)).dataSecrets(service, generation)[0],
      earlierBackupSecrets: async (caller, service, generation) =>
        (await this.#loadFor(caller, service)).dataSecrets(service, generation)[1],
      putBackupObject: async (caller, service, generation, name, bytes) =>
        await (await storage(caller, service, generation)).put(name, bytes),
      hasBackupObject: async (caller, service, generation, name) =>
        await (await storage(caller, service, generation)).has(name),
      removeBackupObject: async (caller, service, generation, name) =>
        await (await storage(caller, service, generation)).remove(name),
      async getBackupObject(caller, service, generation, name) {
        const bytes = await (await storage(caller, service, generation)).get(name);
        return bytes === undefined ? [] : [bytes];
      },
      async *listBackupObjects(caller, service, generation, folder) {
        for await (const { name, storedAtMs } of (await storage(caller, service, generation)).list(folder)) {
          yield { name, storedAtMs: Math.floor(storedAtMs) };
        }
      },
    });
  }

  /** Finishes a restore, and resumes the backup if this node writes it or is the deputy. */
  settle(): void {
    // A restored writer announces its new generation before any data has an owner.
    void Promise.resolve([settingsFile(), deputyFile()].some(existsSync) && this.#load()).then(() =>
      this.options.restored.finish()
    );
  }

  /** Uploads the last changes of the home, if that is quick, and ends the uploads. */
  async stop(): Promise<void> {
    await this.#node?.flush();
    this.#node?.stopUploads();
  }

  /** Ends the uploads of the home. The owners of data can still store their last writes. */
  giveWay(): void {
    this.#node?.stopUploads();
  }

  findings(): KnownFinding[] {
    const { fleet } = this.options;
    const lost = lostWriterOf(fleet);
    if (lost === undefined || lost.witness !== fleet.view?.self.id) return this.#node?.findings() ?? [];
    return [{ code: "backup-down", text: `the cluster's backup ${LOST_WRITER_PROBLEM}` }];
  }

  async clusterBackup(): Promise<ClusterBackupStatus | null> {
    const { fleet } = this.options;
    await fleet.loaded();
    if (existsSync(settingsFile()) || announcementOf(fleet) !== undefined) {
      return await (await this.#load()).clusterBackup();
    }
    const place = lostWriterOf(fleet)?.place;
    if (place === undefined) return null;
    const written = { completeAt: null, problem: LOST_WRITER_PROBLEM, services: [], uncovered: [] };
    return { place, node: this.options.cluster.name, written };
  }

  async startClusterBackup(request: ClusterBackupRequest, isTrial: boolean): Promise<void> {
    await (await this.#load()).startClusterBackup(request, isTrial);
  }

  async bucketWarning(): Promise<string | null> {
    return await this.#node?.bucketWarning() ?? null;
  }

  async setBackupDeputy(node: string | null, place: string, isTrial: boolean): Promise<void> {
    await (await this.#load()).setBackupDeputy(node, place, isTrial);
  }

  async undecidedFolders(): ReturnType<ClusterBackupApi["undecidedFolders"]> {
    const all = existsSync(settingsFile()) || this.places.isOn ? await (await this.#load()).undecidedFolders() : [];
    return await Promise.all(all.map(async (one) => ({ ...one, isFile: await isSingleFile(one.path) })));
  }

  chooseForBackup(pathOrService: string, isIncluded: boolean): Promise<void> {
    return choose(this.options.fleet, pathOrService, isIncluded);
  }

  async stopClusterBackup(): Promise<void> {
    await (await this.#load()).stopClusterBackup();
  }

  /** Only a node that has a service, and may read its secrets, gets at its backup. Each node gets at its own events. */
  #loadFor({ node }: PeerCaller, service: string): Promise<BackupNode> {
    if (service === eventsBackupName(node)) return this.#load();
    const { fleet, readersOf } = this.options;
    const hasService = fleet.plan(service)?.reports.has(node) === true;
    if (hasService && readersOf(service).some(({ id }) => id === node)) return this.#load();
    throw new CellError(
      "PERMISSION_DENIED",
      `the node is not known to have ${service}, and gets no access to its backup`,
    );
  }

  #load(): Promise<BackupNode> {
    return this.#loading ??= outsideCalls(async () => {
      const node = new (await import("./backup_node.ts")).BackupNode(this.options);
      await node.resume();
      return this.#node = node;
    });
  }
}
