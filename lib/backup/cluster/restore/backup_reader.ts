import { appendFileSync, existsSync, linkSync, renameSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { amended, CellError } from "../../../base/mod.ts";
import { ignoreDamage, type Variables } from "../../../data/backup/mod.ts";
import { SealKey, takeBackupGrants } from "../../../fleet/artifacts/mod.ts";
import { home, storeSnapshotFile } from "../../../host/home/mod.ts";
import { syncPath } from "../../../host/sys/mod.ts";
import { STORE } from "../../../store/client/mod.ts";
import { checkBackup, RESTORED_SNAPSHOT } from "../../home/mod.ts";
import {
  ClusterKey,
  deputyStateFor,
  type ListedState,
  mergedFacts,
  Place,
  type SavedPart,
  type State,
  stateAt,
} from "../place/mod.ts";
import type { PlannedService, RestorePlan } from "../restore_plan.ts";
import { addDeputyFiles, addedParts } from "./deputy_files.ts";
import { type EndedAccess, endedAccess, newestGrants } from "./ended_access.ts";
import { assertKeyFits } from "./fitting_key.ts";
import { unpackPart, withPlainNames } from "./forged_states.ts";
import { HostFolders } from "./host_folders.ts";
import { StoredEvents } from "./stored_events.ts";
import { StoredService } from "./stored_service.ts";

/** The user's input to a restore. */
export interface RestoreRequest {
  readonly place: string;
  /** The S3 settings. */
  readonly variables: Variables;
  readonly key: string;
  /** The time to restore, in milliseconds since 1970; null for the newest state. */
  readonly atMs: number | null;
  /** Set if the user wants no earlier state in place of a damaged one. */
  readonly refusesEarlier?: true;
  /** Set if the user also wants the grants that have ended since `atMs`. */
  readonly withAccess?: true;
}

/** Reads one state of a cluster's backup into `folder`. It never writes the place, and skips what `folder` has. */
export class BackupReader {
  private constructor(
    readonly place: Place,
    private readonly key: ClusterKey,
    private readonly chosen: { readonly listed: ListedState; readonly state: State; readonly atMs: number },
    private readonly folder: string,
    /** The time of the deputy's state, and the downloaded archives that it adds, by the names of their parts. */
    private readonly ofDeputy?: { readonly timeMs: number; readonly archives: ReadonlyMap<string, string> },
  ) {}

  /** Throws NOT_FOUND without a state for that time, PERMISSION_DENIED for a wrong key, and DATA_LOSS. */
  static async open({ key: text, atMs, ...address }: RestoreRequest, folder: string): Promise<BackupReader> {
    const key = await ClusterKey.derive(text);
    const place = await Place.openWithEarlierKeys({ ...address, keys: key.writerKeys });
    const states = await place.states();
    if (states.length === 0) throw new CellError("NOT_FOUND", "the place has no backup of cell backup --to");
    const listed = stateAt(states, atMs ?? Infinity);
    await assertKeyFits(place, listed ?? states.at(-1)!, atMs);
    if (listed === undefined) {
      throw new CellError("NOT_FOUND", `the backup reaches back only to ${new Date(states[0]!.timeMs).toISOString()}`);
    }
    const state = await place.readState(listed).then(withPlainNames).catch((error: unknown) => {
      throw withEarlierTime(error, listed);
    });
    const reader = await new BackupReader(place, key, { listed, state, atMs: atMs ?? Infinity }, folder).#withDeputy();
    // The members that have joined since that time may be running too.
    const newest = listed === states.at(-1) ? state : await place.readState(states.at(-1)!).catch(ignoreDamage);
    const { chosen } = reader;
    const members = [...new Set([...chosen.state.members, ...newest === state ? [] : newest?.members ?? []])];
    return new BackupReader(place, key, { ...chosen, state: { ...chosen.state, members } }, folder, reader.ofDeputy);
  }

  /** Returns a reader that also has what the deputy has stored. Throws DATA_LOSS if that is damaged, and the later state. */
  async #withDeputy(): Promise<BackupReader> {
    const { place, key, folder, chosen: { listed, state, atMs } } = this;
    const source = place.ofDeputy();
    const found = deputyStateFor(listed, await source.states(), atMs);
    if (found === undefined) return this;
    try {
      const writer = { ...state, timeMs: listed.timeMs };
      const deputy = { ...withPlainNames(await source.readState(found)), timeMs: found.timeMs };
      const archives = new Map<string, string>();
      for (const part of addedParts(writer, deputy)) archives.set(part.name, await this.#download(part, source));
      const merged = { ...state, ...mergedFacts(writer, deputy), parts: state.parts };
      return new BackupReader(place, key, { listed, state: merged, atMs }, folder, { archives, timeMs: found.timeMs });
    } catch (error) {
      // The writer's state comes before the deputy's first.
      if (found.timeMs > listed.timeMs) throw withEarlierTime(error, { ...found, sequence: 0 });
      ignoreDamage(error);
      const uncovered = [...state.uncovered, "what only the deputy knew, whose earlier state is damaged"];
      return new BackupReader(place, key, { listed, state: { ...state, uncovered }, atMs }, folder);
    }
  }

  /** Downloads the node's archives, and unpacks them into the empty folder `stage`. Throws DATA_LOSS. */
  async unpackNode(stage: string): Promise<void> {
    for (const part of this.chosen.state.parts) {
      const archive = await this.#download(part, this.place).catch((error: unknown) => {
        throw withEarlierTime(error, this.chosen.listed);
      });
      await unpackPart(archive, stage);
    }
    takeBackupGrants(join(stage, "sealed"), this.key.sealKey, SealKey.load(join(stage, "keys")));
    if (this.ofDeputy !== undefined) await addDeputyFiles(this.ofDeputy.archives, stage, this.key.sealKey);
    const snapshot = join(stage, basename(storeSnapshotFile()));
    if (existsSync(snapshot)) linkSync(snapshot, join(stage, RESTORED_SNAPSHOT));
  }

  /** The services of the state. `stage` has the node's files. A drill leaves out the removed ones. */
  services(stage: string, isDrill: boolean): StoredService[] {
    const { state: { node, services }, atMs } = this.chosen;
    const context = { place: this.place, node, atMs, stage, downloads: this.folder, isDrill };
    const paths = services.flatMap(({ hostFolders = [] }) => hostFolders.map(({ path }) => path));
    const hosts = new HostFolders(paths, isDrill ? stage : undefined, this.place.access.place);
    return services.filter(({ isRemoved }) => !(isRemoved && isDrill)).map((saved) =>
      new StoredService(saved, context, hosts)
    );
  }

  /** The events of the other members. */
  events(stage: string, isDrill: boolean): StoredEvents[] {
    const { state: { node, members, events = [] }, atMs } = this.chosen;
    const context = { place: this.place, node, atMs, stage, downloads: this.folder, isDrill };
    return events.filter((one) => members.includes(one.node)).map((saved) => new StoredEvents(saved, context));
  }

  /** The grants of the state that have ended since. */
  async endedAccess(): Promise<EndedAccess> {
    const { place, chosen: { state: { grants = [] }, atMs } } = this;
    return endedAccess(grants, atMs === Infinity ? grants : await newestGrants(place, (await place.states()).at(-1)!));
  }

  /** The plan for these services. A removed one without files in the backup is no loss. */
  plan(stage: string, planned: readonly PlannedService[]): RestorePlan {
    const { listed, state: { node, members, hosts, uncovered } } = this.chosen;
    const timeMs = Math.max(listed.timeMs, this.ofDeputy?.timeMs ?? 0);
    const services = planned.filter(({ isRemoved, dataAtMs }) => !isRemoved || dataAtMs !== null);
    const storeSnapshot = existsSync(join(stage, RESTORED_SNAPSHOT)) ? join(home(), RESTORED_SNAPSHOT) : null;
    const hasStore = storeSnapshot !== null || existsSync(join(stage, "data", STORE));
    const { place } = this.place.access;
    return { place, state: listed.name, timeMs, node, members, services, hosts, uncovered, storeSnapshot, hasStore };
  }

  /** Returns the path of the verified archive. */
  async #download({ digest, pieces }: SavedPart, { cluster }: Place): Promise<string> {
    const path = join(this.folder, `archive-${digest}`);
    if (existsSync(path)) return path;
    const draft = `${path}.draft`;
    rmSync(draft, { force: true });
    for (const piece of pieces) {
      appendFileSync(draft, this.key.openPiece(piece, await cluster.read(piece)), { mode: 0o600 });
    }
    await checkBackup(draft);
    syncPath(draft);
    renameSync(draft, path);
    return path;
  }
}

function withEarlierTime(error: unknown, { timeMs, sequence }: ListedState): unknown {
  if (sequence === 1 || !(error instanceof CellError) || error.code !== "DATA_LOSS") return error;
  const at = new Date(timeMs - 1).toISOString();
  return amended(error, { message: `${error.message}. For the state before it: --at ${at}` });
}
