/** Whether this machine has the paths that an image names. Nothing here blocks on a NAS that is away. */
import { existsSync } from "node:fs";
import { stat } from "node:fs/promises";
import { answerWithin, hostPathsOf, type HostSettings, SECOND } from "../../base/mod.ts";
import { isWithin, resolvedPath } from "../../host/sandbox/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";

/** The file systems on which a call blocks while their server is away. */
const REMOTE = /^(?:nfs4?|cifs|smb3|ceph|9p|autofs|fuse(?:\..*)?)$/;
/** A server that takes longer to answer counts as away. */
const ANSWER_MS_MAX = 10 * SECOND;
/** For how long an answer of a server counts. */
const FRESH_MS = 3 * SECOND;

/** The check of a path on a remote file system. Only one is under way, because each holds a thread. */
interface RemoteCheck {
  /** The last result. A path counts as present before the first, so that a restart of the agent moves no service. */
  absence: string | undefined;
  answeredAtMs: number;
  /** Set until the server answers. It resolves after `ANSWER_MS_MAX` at the latest. */
  asking: Promise<unknown> | undefined;
  isOverdue: boolean;
}

const remoteChecks = new Map<string, RemoteCheck>();

/** Why this machine lacks a path now; undefined if it has it. */
export function hostPathAbsence(path: string): string | undefined {
  if (isRemote(path)) return remoteCheckOf(path).absence;
  const mounts = mountsIn("/proc/self/mounts");
  // The empty folder beneath a disk or a NAS would take the image's files, or look like a deleted library.
  const real = resolvedPath(path);
  const unmounted = mountsIn("/etc/fstab").find(({ point }) =>
    point.startsWith("/") && isWithin(real, point) && !mounts.some((mount) => mount.point === point)
  );
  if (unmounted !== undefined) return `${unmounted.point} is not mounted`;
  return existsSync(path) ? undefined : `${path} does not exist on this machine`;
}

/** Returns the first `hostPathAbsence` of an image; undefined also for a service without one. */
export function absenceAmong(settings: HostSettings | undefined): string | undefined {
  return (settings ? hostPathsOf(settings) : []).flatMap((path) => hostPathAbsence(path) ?? [])[0];
}

/** Resolves when `absenceAmong` is up to date for the paths on a NAS. Undefined if it already is. */
export function pendingHostPaths(settings: HostSettings | undefined): Promise<unknown> | undefined {
  const pending = (settings ? hostPathsOf(settings) : []).filter(isRemote).map(remoteCheckOf)
    .flatMap(({ asking, isOverdue }) => isOverdue ? [] : asking ?? []);
  return pending.length === 0 ? undefined : Promise.all(pending);
}

function isRemote(path: string): boolean {
  const mount = mountsIn("/proc/self/mounts").findLast(({ point }) => point !== "/" && isWithin(path, point));
  return REMOTE.test(mount?.type ?? "");
}

/** Asks the server again if its last answer is old. */
function remoteCheckOf(path: string): RemoteCheck {
  const check = remoteChecks.get(path) ??
    { absence: undefined, answeredAtMs: -Infinity, asking: undefined, isOverdue: false };
  remoteChecks.set(path, check);
  if (check.asking !== undefined || performance.now() - check.answeredAtMs < FRESH_MS) return check;
  // The last slash makes an automounter mount the folder. A plain file answers it with ENOTDIR.
  const answer = stat(`${path}/`).catch(() => stat(path)).then(
    () => undefined,
    () => `${path} does not exist on its server, or the server is away`,
  )
    .then((absence) =>
      remoteChecks.set(path, { absence, answeredAtMs: performance.now(), asking: undefined, isOverdue: false })
    );
  check.asking = answerWithin(answer, ANSWER_MS_MAX, () => {
    check.absence = `the server of ${path} does not answer`;
    check.isOverdue = true;
  });
  return check;
}

/** Reads a file in the format of /etc/fstab. */
function mountsIn(file: string): { point: string; type: string }[] {
  const lines = (textIfReadable(file) ?? "").matchAll(/^[ \t]*[^#\s]\S*[ \t]+(\S+)[ \t]+(\S+)/gm);
  return [...lines].map(([, written = "", type = ""]) => {
    const point = written.replace(/\\([0-7]{3})/g, (_, digits) => String.fromCharCode(parseInt(digits, 8)));
    return { point: point.replace(/(?<=.)\/+$/, ""), type };
  });
}
