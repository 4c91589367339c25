import { mkdirSync, readlinkSync, type Stats, statSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { CellError, type Code, errorCode, orElse, orThrow, shellText } from "../../base/mod.ts";
import { effectiveUserId, restrictToOwner } from "../sys/mod.ts";
import { describeUser } from "../file_trust/mod.ts";
import { assertAnswers, hungDiskAt } from "./hung_disks.ts";
import { sudoCommand } from "./sudo_command.ts";
import { findTomlFile } from "../toml/mod.ts";

/** The mode of new directories: accessible only to the owner. */
const DIRECTORY_MODE = 0o700;
/** Other users must not be able to write the home, or they could replace its directories. */
const HOME_FORBIDDEN_BITS = 0o022;
/** Other users must have no access to the directories inside the home. */
const INNER_FORBIDDEN_BITS = 0o077;
/** The execute bits that let the group or others traverse a folder. */
const PASSING_BITS = 0o011;
const ADVICE = "Set CELL_HOME to a directory of your own.";

/**
 * Returns the absolute path of the home, which holds all of this user's Cell state: `$CELL_HOME`, by default `~/.cell`.
 * It need not exist.
 */
export function home(): string {
  return resolve(process.env["CELL_HOME"] || join(homedir(), ".cell"));
}

/**
 * `run/` of the home: sockets and locks. Created where it is missing. Throws PERMISSION_DENIED when it or the home
 * belongs to another user or is open to others, FAILED_PRECONDITION when it cannot be created.
 */
export function runDirectory(): string {
  return innerDirectory("run");
}

/** The socket at which a name or an instance, such as `shop@3`, listens. Throws like `runDirectory`. */
export function socketFile(name: string): string {
  return join(runDirectory(), `${name}.sock`);
}

/** The file in which the process of the open network's port tells its state. It exists while that port is open. */
export function openPortFile(): string {
  return join(home(), "run", "open-port.status");
}

/** Returns `cache/` in the home, for data that can be recomputed. Created and checked like `runDirectory`. */
export function cacheDirectory(): string {
  return innerDirectory("cache");
}

/** The parent of all asset folders. It need not exist. */
export function assetFolders(): string {
  return join(home(), "cache", "assets");
}

/** The folder with the hashed assets of a service's releases, as `PACKAGE/URL-PATH`. It need not exist. */
export function assetFolder(service: string): string {
  return join(assetFolders(), service);
}

/** Returns `logs/` in the home, for the output of instances and the agent. Created and checked like `runDirectory`. */
export function logsDirectory(): string {
  return innerDirectory("logs");
}

/** Returns `packages/` in the home, for deployed packages. Created and checked like `runDirectory`. */
export function packagesDirectory(): string {
  return innerDirectory("packages");
}

/** Returns `images/` in the home, for container images. Created and checked like `runDirectory`. */
export function imagesDirectory(): string {
  return innerDirectory("images");
}

/** The folder of an image's volume, relative to the data folder. A volume within another lies within that one's folder. */
export function volumeFolder(target: string): string {
  return join("volumes", target);
}

/** Returns `keys/` in the home, for this user's keys and credentials. Created and checked like `runDirectory`. */
export function keysDirectory(): string {
  return innerDirectory("keys");
}

/** `registry/` of the home: trusted authors and their histories. Created and checked like `runDirectory`. */
export function registryDirectory(): string {
  return innerDirectory("registry");
}

/**
 * Returns `data/` in the home or, given a service, the subfolder in which its instances run. Created and checked like
 * `runDirectory`.
 */
export function dataDirectory(service?: string): string {
  const data = innerDirectory("data");
  if (service === undefined) return data;
  const path = join(data, service);
  assertAnswers(hungDiskAt(path));
  ensure(path, INNER_FORBIDDEN_BITS);
  return path;
}

/**
 * Returns the folder with the runs and keyed databases of a service under `cell run`. They stay apart from those of a
 * deployed service with the same name. Created and checked like `runDirectory`.
 */
export function runDataDirectory(service: string): string {
  const path = join(innerDirectory("run-data"), service);
  ensure(path, INNER_FORBIDDEN_BITS);
  return path;
}

/**
 * The suffix of files in `data/` that backups exclude. They describe this machine's current state, and would be wrong
 * after a restore.
 */
export const HERE_SUFFIX = ".here";
/** The folder, in a data folder, with the database of each key. */
export const KEYS_FOLDER = ".cell-keys";
/**
 * The suffix of a key's database. The number is the version of the names. It also keeps a key such as "a-wal" from naming
 * another key's log.
 */
export const KEY_DATABASE_SUFFIX = ".key1";
/** The SQLite file, in a data folder, with the runs of workflows. */
export const RUNS_FILE = ".cell-runs";
/** The event journal in a service's data. It has no extension, so that an `exclude` of "*.db" does not match it. */
export const EVENTS_FILE = ".cell-events";
/** The file in a data folder that holds the id of this node's copy. It disappears if the folder is deleted. */
export const COPY_ID_FILE = `.copy${HERE_SUFFIX}`;

/** Returns the path of the database in which the agent records the deployed services. */
export function stateFile(homePath: string = home()): string {
  return join(homePath, "state.db");
}

/** The folder of the home with stored events and the handlers of the cluster. It exists only where events are used. */
export function eventsFolder(): string {
  return join(home(), "events");
}

/** The folder with the other nodes' events that a restore has downloaded, by node id. It need not exist. */
export function restoredEventsFolder(homePath: string = home()): string {
  return join(homePath, "events", "restored");
}

/** The folder with this node's knowledge of the nodes that it exchanges bundles with. It need not exist. */
export function bundlesFolder(): string {
  return join(home(), "bundles");
}

/** The file with the authors to whom this machine lends. Only the agent writes it, and it exists only while it lends. */
export function lendingsFile(): string {
  return join(home(), "registry", "lent.json");
}

/** The file with the hosts of the open network whose answers have differed from a sample. Only the agent writes it. */
export function droppedHostsFile(): string {
  return join(home(), "registry", "dropped-hosts.json");
}

/** Returns the path of the file with the encrypted URLs of `cell notify`. It exists only while a URL is set. */
export function notifyFile(): string {
  return join(keysDirectory(), "notify.sealed");
}

/**
 * Returns the path of the file with the records of the cluster's services. They override
 * `state.db`, so a restore replaces both files.
 */
export function recordsFile(): string {
  return join(home(), "fleet.records");
}

/** The snapshot of the store that the writer of the cluster's backup keeps while it has no member. */
export function storeSnapshotFile(): string {
  return join(home(), "store.snapshot");
}

/**
 * Returns the folder with the encrypted variables and secrets of the cluster's services. It need
 * not exist.
 */
export function sealedFolder(): string {
  return join(home(), "sealed");
}

/** The copy of a site's error page for this node's gateways. Its folder may not exist. */
export function errorPageFile(service: string): string {
  return join(home(), "error-pages", `${service}.html`);
}

/** The file that says whether a port of `[cell.ports]` is Cell's or another program's. Its folder may not exist. */
export function portOwnerFile(port: number): string {
  return join(home(), "ports", String(port));
}

/** The file that marks a socket, by its inode, as one with which the agent visits a site. No sandbox can write it. */
export function visitMarkFile(inode: number | bigint | string): string {
  return join(runDirectory(), `${inode}.visit`);
}

/** The folder that describes this node's copies of services' data. It need not exist. */
export function copiesFolder(): string {
  return join(home(), "copies");
}

/** The counterpart of `copiesFolder` for services without `[cell.data]`: their backup's lag, and their replaced files. */
export function uncopiedFolder(): string {
  return join(home(), "uncopied");
}

/** The key with which this node signs its values in the DHT. It need not exist. */
export function dhtKeyFile(): string {
  return join(home(), "keys", "dht.pem");
}

/** Returns the path of the file that names the registry author for whom this machine signs. It need not exist. */
export function ownAuthorFile(): string {
  return join(home(), "keys", "registry-author.json");
}

/** The folder that lists the open services which this machine has used. It exists only after the first use. */
export function usedServicesDirectory(): string {
  return join(home(), "registry", "used");
}

/** The file with the key of the author under whom a deployed service is offered. Its name begins with the format. */
export function hostedAuthorFile(service: string): string {
  return join(home(), "registry", "hosted", `1.${service}`);
}

/** Identifies a folder on disk, independently of its path. */
export interface FolderIdentity {
  readonly device: number;
  readonly inode: number;
}

/** Returns the device and inode of the home, or of its nearest accessible ancestor if `stat` fails. */
export function homeIdentity(path: string = home()): FolderIdentity {
  try {
    const { dev: device, ino: inode } = statSync(path);
    return { device, inode };
  } catch (error) {
    if (path === dirname(path)) throw error;
    return homeIdentity(dirname(path));
  }
}

/** The home in which this process serves a name, and whether its last check found it moved or removed. */
let served: { readonly path: string; readonly isAway: boolean } | undefined;

/**
 * Records that this process serves a name in the home. From then on the functions of this file do not create the home,
 * which would bring a removed one back. While the home `isAway`, they create nothing at that path, which another home may now occupy.
 */
export function noteServedHome(isAway: boolean): void {
  served = { path: home(), isAway };
}

/** Like `runDirectory`, but creates nothing: returns undefined if `run/` is missing. */
export function existingRunDirectory(homePath: string = home()): string | undefined {
  const path = join(homePath, "run");
  if (inspect(homePath, HOME_FORBIDDEN_BITS) === "missing") return undefined;
  return inspect(path, INNER_FORBIDDEN_BITS, homePath) === "missing" ? undefined : path;
}

function innerDirectory(name: string): string {
  const path = join(home(), name);
  if (home() !== served?.path) ensure(home(), HOME_FORBIDDEN_BITS);
  else if (served.isAway || inspect(home(), HOME_FORBIDDEN_BITS) === "missing") {
    throw new CellError("FAILED_PRECONDITION", `using ${path}: the home of this process was removed or moved`);
  }
  if (hungDiskAt(path) === undefined) ensure(path, INNER_FORBIDDEN_BITS);
  return path;
}

function ensure(path: string, forbiddenBits: number): void {
  if (inspect(path, forbiddenBits) === "fine") return;
  const target = orElse(() => readlinkSync(path), undefined);
  if (target !== undefined) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `using ${path}: it is a link to ${target}, which is missing. Mount its disk, or remove the link.`,
    );
  }
  orThrow(() => mkdirSync(path, { recursive: true, mode: DIRECTORY_MODE }), (error) => unusable(path, "create", error));
  inspect(path, forbiddenBits);
}

/**
 * Checks that `path` is missing or a private directory of this user, and throws otherwise. A directory in the home that
 * others can read, for example after a copy, is made private.
 */
function inspect(path: string, forbiddenBits: number, homePath: string = home()): "fine" | "missing" {
  const found = statOf(path);
  if (found === undefined) return "missing";
  if (!found.isDirectory()) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `using ${path} as a directory: it is a file. Move it away or set CELL_HOME to another directory.`,
    );
  }
  const uid = effectiveUserId();
  if (found.uid !== uid) {
    throw new CellError(
      "PERMISSION_DENIED",
      `using ${path}: it belongs to ${describeUser(found.uid)} and this process acts as ${describeUser(uid)}. ` +
        runAs(found.uid),
    );
  }
  if ((found.mode & forbiddenBits) !== 0) {
    if (forbiddenBits === INNER_FORBIDDEN_BITS && !couldOthersWrite(found, homePath)) {
      restrictToOwner(path);
      return "fine";
    }
    throw new CellError(
      "PERMISSION_DENIED",
      `using ${path}: its mode ${octal(found.mode & 0o777)} lets other users in, who could put something else in ` +
        `its place. Expected ${octal(DIRECTORY_MODE)}: run chmod 700 ${shellText(path)}`,
    );
  }
  return "fine";
}

/** Whether others could put something into a directory of the home. */
function couldOthersWrite({ mode }: Stats, homePath: string): boolean {
  return (mode & HOME_FORBIDDEN_BITS) !== 0 && (statSync(homePath).mode & PASSING_BITS) !== 0;
}

function statOf(path: string): Stats | undefined {
  try {
    return statSync(path);
  } catch (error) {
    const code = errorCode(error);
    if (code === "ENOENT") return undefined;
    throw unusable(path, "use", error);
  }
}

/** The error for a system call on a directory that failed. */
function unusable(path: string, verb: string, error: unknown): CellError {
  const failure = (code: Code, why: string) => new CellError(code, `cannot ${verb} ${path}: ${why}`, { cause: error });
  switch (errorCode(error)) {
    case "EACCES":
    case "EPERM":
      return failure("PERMISSION_DENIED", whoIsInTheWay(path));
    case "EEXIST":
    case "ENOTDIR":
      return failure("FAILED_PRECONDITION", `a file is in the way. ${ADVICE}`);
    case "EROFS":
      return failure("FAILED_PRECONDITION", `the file system is read-only. ${ADVICE}`);
    default:
      return failure("FAILED_PRECONDITION", `${String(error)}. ${ADVICE}`);
  }
}

/** Returns a message that names the owner of the nearest accessible directory above `path`, with advice. */
function whoIsInTheWay(path: string): string {
  for (let folder = dirname(path);; folder = dirname(folder)) {
    try {
      const { uid } = statSync(folder);
      // Do not advise running as the directory's owner if that is root, because a directory that root owns is rarely a
      // home.
      const isOthers = uid !== effectiveUserId() && uid !== 0;
      return `${folder} belongs to ${describeUser(uid)}. ${isOthers ? runAs(uid) : ADVICE}`;
    } catch {
      if (folder === dirname(folder)) return `permission denied. ${ADVICE}`;
    }
  }
}

function runAs(uid: number): string {
  return `Run ${sudoCommand(uid, home())}, or set CELL_HOME to a directory of your own.`;
}

/** Permission bits as `chmod` takes them, such as "0600". */
export function octal(mode: number): string {
  return `0${mode.toString(8)}`;
}

/** The node's settings: `node.toml`, in any letter case. */
export function nodeFile(): string {
  return findTomlFile(home(), "node.toml");
}
