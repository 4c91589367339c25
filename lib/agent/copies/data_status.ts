import { join } from "node:path";
import { counted, nameList, shellText, takeoverAdvice } from "../../base/mod.ts";
import { type FolderCopy, isFork, isTail } from "../../data/copy/mod.ts";
import { counterOfOwner, type Owner, type Replica } from "../../data/replication/mod.ts";
import { assertDiskAnswers, home, isUnrestored, UNRESTORED_FILE } from "../../host/home/mod.ts";
import { folderOf } from "../../host/sys/file_events/mod.ts";
import { dataPolicy } from "../../package/data_policy/mod.ts";
import type { DataSettings } from "../../package/mod.ts";
import type {
  BackupStatus,
  CopyStatus,
  DataSummary,
  NodeDataStatus,
  OwnedDataStatus,
} from "../../service/agent_api/mod.ts";
import { ANY_NODE, type FindingCode, type KnownFinding } from "../../service/findings/mod.ts";
import { hasFullDisk } from "../health/mod.ts";
import { backupFindings } from "./backup_findings.ts";
import type { DataOptions } from "./data_options.ts";
import { failoverStatus, lacksStayUp } from "./failover_status.ts";
import type { Transfers } from "./transfers.ts";
import { filledVolumes, imageVolumesOf } from "./image_volumes.ts";
import { type FileSummary, LISTED_FILES_MAX, listFiles, NO_FILES } from "./list_files.ts";

const NAMED_FILES_MAX = 3;
const ONLY_COPY = "They may be the only copy of some writes, so compare them with the service's files";

/** This node's copy of one service's data. */
export interface LocalCopy {
  readonly service: string;
  readonly folder: string;
  readonly disk: FolderCopy;
  readonly replica: Replica;
  settings(): DataSettings | undefined;
  /** The place of its own backup or of the cluster's; undefined if there is none. */
  backupPlace(): string | undefined;
  backup(): BackupStatus | null;
  nodeName(id: string): string;
  ownName(): string;
  /** Undefined if the service is no image. */
  imageVolumes(): readonly string[] | undefined;
}

/** See `DataApi.dataStatus`. */
export async function nodeDataStatus(node: string, copy: LocalCopy): Promise<NodeDataStatus> {
  const { disk, replica } = copy;
  const followed = await disk.position();
  const { summary, caches } = followed === undefined
    ? await listFiles(copy.folder, copy.settings()?.exclude ?? [])
    : { summary: NO_FILES, caches: [] };
  const { epoch = 0, fence = 0, role } = disk.state ?? {};
  const wasOwner = role !== "follower" && disk.isIntact();
  const volumes = filledVolumes(copy.folder, copy.imageVolumes() ?? []);

  const own = {
    epoch,
    counter: disk.state && !replica.owner ? counterOfOwner(disk.state) : Number.MAX_SAFE_INTEGER,
    checksum: "",
  };
  const otherRole = followed ? "follower" : summary.fileCount > 0 ? "files" : "none";
  const remedy = `Make room, or run \`cell move ${copy.service} ${node} NODE\``;
  const fullDisk = `its writes may fail, because the disk of ${node} is full. ${remedy}`;
  return {
    node,
    role: replica.owner ? "owner" : wasOwner ? "former owner" : otherRole,
    epoch,
    fence,
    dataId: disk.state?.dataId ?? null,
    position: wasOwner ? own : followed ?? null,
    problem: replica.problem ?? null,
    ...isUnrestored(copy.service) && { isUnrestored: true },
    warnings: [
      ...dataFindings(copy).map(({ text }) => text),
      ...disk.setAside.filter(isTail).map((folder) =>
        `its files from before a failover are in ${folder}. The service has all answered writes, unless a node was ` +
        "restored from a disk snapshot. In that case, compare these files with the service's. " +
        `Then move the folder out of ${folderOf(folder)} on ${node}, which clears this warning. ` +
        "Otherwise that node's next failover replaces the folder"
      ),
      ...replica.owner && hasFullDisk(copy.folder) ? [fullDisk] : [],
      ...coverageWarnings(caches, replica.owner?.capture.skewedDatabases ?? []),
    ],
    owned: replica.owner === undefined ? null : ownedStatus(copy, replica.owner, summary),
    ...copy.backupPlace() !== undefined && { hasBackup: true },
    ...volumes.length > 0 && { filledVolumes: volumes },
  };
}

/** See `DataApi.dataStatus`, for a service without `[cell.data]`. `settings` are undefined unless it is deployed here. */
export async function uncopiedStatus(
  { cluster: { name: node }, local }: DataOptions,
  service: string,
  settings: DataSettings | undefined,
  captured: ReturnType<Transfers["owned"]>,
): Promise<NodeDataStatus> {
  assertDiskAnswers(service);
  const backup = captured?.backup.status ?? null;
  const unprotected = captured?.capture.unprotected.slice(0, LISTED_FILES_MAX) ?? [];
  const folder = join(home(), "data", service);
  const { summary, caches } = await listFiles(folder, settings?.exclude ?? []);
  const hasFiles = summary.files.some(({ path }) => path !== UNRESTORED_FILE);
  const volumes = filledVolumes(folder, imageVolumesOf(local, service) ?? []);
  const copies: CopyStatus[] = [{ node, state: "owner", lagMs: 0, error: null }];
  return {
    node,
    role: settings !== undefined ? "owner" : hasFiles ? "files" : "none",
    isUncopied: true,
    epoch: 0,
    fence: 0,
    dataId: null,
    position: null,
    problem: null,
    ...isUnrestored(service) && { isUnrestored: true },
    warnings: [...backupFindings(service, backup).map(({ text }) => text), ...coverageWarnings(caches, [])],
    owned: settings === undefined ? null : { wantedCopies: 1, minCopies: 1, copies, ...summary, unprotected, backup },
    ...volumes.length > 0 && { filledVolumes: volumes },
  };
}

/** See `DataApi.ownedData`. Undefined unless this node is the owner. */
export function ownedDataOf(copy: LocalCopy): DataSummary | undefined {
  const { service, disk, replica: { owner } } = copy;
  if (owner === undefined || copy.settings() === undefined) return undefined;
  const { wantedCopies, minCopies, copies, backup } = ownedStatus(copy, owner, NO_FILES);
  const unprotectedCount = owner.capture.unprotected.length;
  const summary = { service, epoch: disk.state?.epoch ?? 0, wantedCopies, minCopies, copies, unprotectedCount, backup };
  const settings = copy.settings()!;
  return {
    ...summary,
    ...lacksStayUp(owner, settings) && { lacksStayUp: true },
    ...settings.openFiles && settings.copies > 1 && { server: { hasImage: copy.imageVolumes() !== undefined } },
  };
}

/** Names the limits of the guarantee that apply to this data. They are no findings, because a sound service may meet them. */
function coverageWarnings(caches: readonly string[], skewedDatabases: readonly string[]): string[] {
  const warning = (paths: readonly string[], text: string): string[] =>
    paths.length === 0 ? [] : [`${text}: ${nameList(paths).toWellFormed()}`];
  return [
    ...warning(caches, "these folders count as caches, and are neither copied nor backed up"),
    ...warning(
      skewedDatabases,
      "these databases were too busy to be copied at one moment, so a failover can lose a row that an unanswered call is moving between them",
    ),
  ];
}

/**
 * The findings about this node's copy. A former owner's tail causes none, because it has no protected
 * write that the owner lacks. After a power cut it is often only an older state.
 */
export function dataFindings(copy: LocalCopy): KnownFinding[] {
  const { service, disk, replica: { owner } } = copy;
  const findings: KnownFinding[] = [];
  const add = (code: FindingCode, text: string, rest?: Partial<KnownFinding>): void =>
    void findings.push({ code, service, text, ...rest });
  for (const folder of disk.setAside.filter((folder) => !isTail(folder))) {
    const where = `files that differed from the owner's are in ${folder}`;
    if (isFork(folder)) {
      const fact = `its data has two histories since a takeover or a restored disk. On ${copy.ownName()}: ${where}`;
      add("data-forked", `${fact}. ${forkAdvice(service, folder)}`, { subject: folder });
    } else add("files-set-aside", `${where}. ${ONLY_COPY}. Then move the folder away`, { subject: folder });
  }
  if (owner === undefined) return [...findings, ...backupFindings(service, copy.backup())];
  const { copies, minCopies, wantedCopies, unprotected } = ownedStatus(copy, owner, NO_FILES);
  const lacking = copies.filter(({ state }) => state !== "owner" && state !== "in sync");
  const count = copies.length - lacking.length;
  const why = lacking.map(({ node, state, error }) => `${node} is ${state}${error ? ` (${error})` : ""}`).join(", ") ||
    "no other node can take one";
  const causedBy = lacking.length === 0 ? [ANY_NODE] : lacking.map(({ node }) => node);
  // Writes wait for a follower that a new owner has only just begun to contact.
  const awaited = [...owner.links.values()].filter(({ id, isSilent, error }) => !id && !isSilent && !error).length;
  if (count + awaited < minCopies) {
    const reached = copies.filter(({ state }) => state !== "unreachable").length;
    const full = [...owner.links.values()].filter(({ isFull }) => isFull).map(({ node }) => copy.nodeName(node));
    const room = full.length === 0 ? "" : `Make room on ${nameList(full.sort())}, and the writes go on. `;
    const purpose = full.length === 0 ? "To go on with fewer" : "To go on with fewer, for example to delete data";
    const advice = room + takeoverAdvice(service, purpose, { reached, all: copies.length });
    const inSync = `${count} of the ${minCopies} copies that they need ${count === 1 ? "is" : "are"} in sync`;
    add("writes-failing", `writes fail, because ${inSync}: ${why}. ${advice}`, { causedBy });
  } else if (owner.uncopiedReason !== undefined) {
    add("writes-failing", `calls fail: ${owner.uncopiedReason}. For the remedies: cell help guide data`);
  } else if (count < wantedCopies) {
    const missing = wantedCopies - count;
    const text = `its data has ${count} of ${wantedCopies} copies: ${why}${soleWritesText(copy, owner)}`;
    add("copies-missing", text, { causedBy, missing });
  }
  if (copy.settings()!.minCopies === 1 && wantedCopies > 1) {
    add("single-copy-writes", "with min_copies = 1, it answers writes that only one node has");
  }
  if (disk.state?.isForced) {
    const text = "it runs without the store since a takeover, and cannot fail over. See cell consensus status";
    add("data-without-store", text);
  }
  for (const path of owner.capture.slowDatabases.slice(0, NAMED_FILES_MAX)) {
    const advice = "Run `PRAGMA journal_mode = WAL` in the program" +
      (copy.settings()!.wal ? "" : ", or let Cell switch the database with [cell.data] wal = true");
    const subject = path.toWellFormed();
    const text = `its writes are slow, because ${subject} is costly to copy without WAL. ${advice}`;
    add("database-slow", text, { subject });
  }
  if (owner.capture.missedFiles.length > 0) {
    const named = nameList(owner.capture.missedFiles).toWellFormed();
    const advice = "Change its files only through the service or cell exec";
    add("writes-missed", `its copies lacked a change of ${named} until a background check found it. ${advice}`);
  }
  if (unprotected.length > 0) {
    const named = unprotected.slice(0, NAMED_FILES_MAX).map(({ path, reason }) => `${path} (${reason})`).join(", ");
    const files = counted(owner.capture.unprotected.length, "file is", "files are");
    const advice = "For the remedies: cell help guide data";
    add("files-unprotected", `${files} not protected, so it does not fail over by itself: ${named}. ${advice}`);
  }
  return [...findings, ...backupFindings(service, copy.backup())];
}

/** Returns a further sentence if an owner goes on writing without any follower; otherwise "". */
function soleWritesText({ disk, ownName, settings }: LocalCopy, { record }: Owner): string {
  if (record.waiver !== null || dataPolicy(settings()!).minCopies > 1 || record.inSync.length > 1) return "";
  const soleSinceMs = disk.state?.reservation?.soleSinceMs;
  const writes = soleSinceMs === undefined
    ? "The latest writes"
    : `Writes answered since ${new Date(soleSinceMs).toISOString().slice(0, 19)}Z`;
  return `. ${writes} may exist only on ${ownName()}`;
}

function forkAdvice(service: string, folder: string): string {
  return "They may have answered writes that the service lacks, or nothing new. " +
    `First compare them on that node with the present data, which \`cell data pull ${service} NEW_FOLDER\` fetches, ` +
    "and add what is missing through the service. " +
    `Then move the set-aside folder out of ${folderOf(folder)}, which clears this finding. ` +
    `Only to give up the present data, run \`cell data push ${service} ${shellText(folder)}\` before that move: ` +
    "it replaces all of the service's data, and sets aside every write since the histories split";
}

function ownedStatus(
  { settings, backup, nodeName, ownName }: LocalCopy,
  owner: Owner,
  summary: FileSummary,
): OwnedDataStatus {
  const others = [...owner.links.values()].map((link): CopyStatus => {
    const { node, id = "", lagMs, isSilent, isFull, isFailing, error = null, failures } = link;
    const isInSync = owner.isInSync(id) && !isFull && !isFailing;
    const state = isSilent && !isFull ? "unreachable" : isInSync ? "in sync" : "catching up";
    return { node: nodeName(node), state, lagMs: Math.round(lagMs), error, ...error !== null && { failures } };
  });
  return {
    wantedCopies: settings()!.copies,
    minCopies: dataPolicy(settings()!, owner.record).minCopies,
    copies: [
      { node: nodeName(owner.ports.nodeId()), state: "owner", lagMs: 0, error: null },
      ...others.sort((one, other) => one.node.localeCompare(other.node)),
    ],
    ...summary,
    unprotected: owner.capture.unprotected.slice(0, LISTED_FILES_MAX),
    backup: backup(),
    ...settings()!.stayUp && { failover: failoverStatus(owner, settings()!, ownName()) },
  };
}
