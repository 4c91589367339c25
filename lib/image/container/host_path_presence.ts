/**
 * Looks at the paths of the machine that an image names. A call on a NAS that is away would block the whole agent, so
 * this file follows links only up to the first remote file system, and asks that from another thread.
 */
import { accessSync, constants, type Stats, statSync } from "node:fs";
import { realpath, stat } from "node:fs/promises";
import { answerWithin, errorCode, SECOND } from "../../base/mod.ts";
import { followPath, isWithin } from "../../host/sandbox/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";

/** The file systems on which a call blocks while their server is away. */
const REMOTE = /^(?:nfs4?|cifs|smb3|ceph|9p|autofs|fuse(?:\..*)?)$/;
/** A server that takes longer to answer counts as away. */
const ANSWER_MS_MAX = 10 * SECOND;
/** For how long an answer of a server counts. */
const FRESH_MS = 3 * SECOND;

/** A path that this machine has. */
export interface PresentPath {
  readonly real: string;
  /** The directory entries on the way to it, and the symbolic links among them. */
  readonly entries: readonly string[];
  readonly links: readonly string[];
  readonly stats: Stats;
  /** Changes when the path leads to another file, or to another mount of its server. See `hasIdentity`. */
  readonly identity: string;
}

/** The check of a path on a remote file system. Only one is under way, because each holds a thread. */
interface RemoteCheck {
  /** The last result, or why the path is absent. Undefined before the first. */
  found: Stats | string | undefined;
  answeredAtMs: number;
  /** Set until the server answers. It resolves after `ANSWER_MS_MAX` at the latest. */
  asking: Promise<unknown> | undefined;
  isOverdue: boolean;
}

interface Mount {
  readonly point: string;
  readonly type: string;
  readonly options: string;
}

const remoteChecks = new Map<string, RemoteCheck>();

/** Returns a path, or why this machine lacks it now. Undefined until its server has answered for the first time. */
export function findHostPath(path: string): PresentPath | string | undefined {
  const mounts = mountsIn("/proc/self/mounts");
  const { isRemote, ...way } = followLocalPart(path, mounts);
  const unmounted = unmountedAt(way.real, mounts);
  if (unmounted !== undefined) return `${unmounted} is not mounted`;
  const stats = isRemote ? remoteCheckOf(way.real).found : localStats(path);
  if (typeof stats !== "object") return stats;
  // Some servers number their files anew at each visit.
  return { ...way, stats, identity: isRemote ? `${stats.dev}` : `${stats.dev}:${stats.ino}` };
}

/** Whether a file is the one that `findHostPath` has found. */
export function hasIdentity({ dev, ino }: Stats, identity: string): boolean {
  return identity === `${dev}` || identity === `${dev}:${ino}`;
}

/** Why this machine lacks a path now. A NAS counts as present before its first answer, so an agent's restart moves nothing. */
export function hostPathAbsence(path: string): string | undefined {
  const found = findHostPath(path);
  return typeof found === "string" ? found : undefined;
}

/** Resolves when `findHostPath` is up to date for those of the paths that lie on a NAS. Undefined if it already is. */
export function pendingHostPaths(paths: readonly string[]): Promise<unknown> | undefined {
  const pending = paths
    .map((path) => followLocalPart(path, mountsIn("/proc/self/mounts")))
    .filter(({ isRemote }) => isRemote).map(({ real }) => remoteCheckOf(real))
    .flatMap(({ asking, isOverdue }) => isOverdue ? [] : asking ?? []);
  return pending.length === 0 ? undefined : Promise.all(pending);
}

function followLocalPart(
  path: string,
  mounts: readonly Mount[],
): ReturnType<typeof followPath> & { isRemote: boolean } {
  const isRemote = (entry: string): boolean =>
    REMOTE.test(mounts.findLast(({ point }) => point !== "/" && isWithin(entry, point))?.type ?? "");
  const way = followPath(path, isRemote);
  return { ...way, isRemote: isRemote(way.real) };
}

/** The empty folder beneath a disk or a NAS would take the image's files, or look like a deleted library. */
function unmountedAt(real: string, mounts: readonly Mount[]): string | undefined {
  return mountsIn("/etc/fstab").filter(({ point }) => point.startsWith("/")).find(({ point, options }) => {
    const place = followLocalPart(point, mounts).real;
    const isNeeded = isWithin(real, place) || (isWithin(place, real) && !options.split(",").includes("noauto"));
    return isNeeded && !mounts.some((mount) => mount.point === place);
  })?.point;
}

function localStats(path: string): Stats | string {
  try {
    const stats = statSync(path);
    // `cell doctor` names the group for a device, and an image may need only some devices of a folder.
    if (!isWithin(path, "/dev")) accessSync(path, constants.R_OK);
    return stats;
  } catch (error) {
    return errorCode(error) === "EACCES"
      ? `the agent's user may not read ${path}`
      : `${path} does not exist on this machine`;
  }
}

/** Asks the server again if its last answer is old. */
function remoteCheckOf(path: string): RemoteCheck {
  const check = remoteChecks.get(path) ??
    { found: undefined, answeredAtMs: -Infinity, asking: undefined, isOverdue: false };
  remoteChecks.set(path, check);
  if (check.asking !== undefined || performance.now() - check.answeredAtMs < FRESH_MS) return check;
  const answer = remoteStats(path).then((found) =>
    remoteChecks.set(path, { found, answeredAtMs: performance.now(), asking: undefined, isOverdue: false })
  );
  check.asking = answerWithin(answer, ANSWER_MS_MAX, () => {
    check.found = `the server of ${path} does not answer`;
    check.isOverdue = true;
  });
  return check;
}

async function remoteStats(path: string): Promise<Stats | string> {
  try {
    // The last slash makes an automounter mount the folder. A plain file answers it with ENOTDIR.
    const stats = await stat(`${path}/`).catch(() => stat(path));
    const real = await realpath(path);
    // A user who may write to the server could lead such a link to any folder of this machine.
    return real === path ? stats : `${path} has a link on its server, which Cell does not follow. It leads to ${real}`;
  } catch (error) {
    return `the server of ${path} lacks it, or is away (${errorCode(error)})`;
  }
}

/** Reads a file in the format of /etc/fstab. */
function mountsIn(file: string): Mount[] {
  const lines = (textIfReadable(file) ?? "").matchAll(/^[ \t]*[^#\s]\S*[ \t]+(\S+)[ \t]+(\S+)[ \t]*(\S*)/gm);
  return [...lines].map(([, written = "", type = "", options = ""]) => {
    const point = written.replace(/\\([0-7]{3})/g, (_, digits) => String.fromCharCode(parseInt(digits, 8)));
    return { point: point.replace(/(?<=.)\/+$/, ""), type, options };
  });
}
