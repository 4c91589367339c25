import { existsSync, mkdirSync, mkdtempSync } from "node:fs";
import { join } from "node:path";
import { SECOND } from "../../base/mod.ts";
import { cacheDirectory } from "../../host/home/mod.ts";
import { installCommand, OWN_BUBBLEWRAP, removeTree, systemProgram, tryBubblewrap } from "../../host/sandbox/mod.ts";
import { assertRoom } from "../store/mod.ts";

/** Takes the steps of an image's worker. The arguments are a folder for the overlay, and bubblewrap. */
const TRIAL = `exec 3>&2 2>/dev/null; PATH=/usr/bin:/bin; cd "$1"
lacks() { echo "$1" >&3; exit 1; }
mount -t proc proc /proc && "$2" --unshare-user --unshare-pid --ro-bind / / --proc /proc true ||
  lacks "an image needs a second sandbox inside it, which AppArmor or a container may forbid"
mount -t overlay -o userxattr,volatile,lowerdir=lower,upperdir=upper,workdir=work overlay view && : >view/file ||
  lacks 'an image needs overlayfs: Linux 5.11, a home on ext4, XFS or Btrfs, and \`sudo modprobe overlay\`'`;

const APPARMOR_HINT =
  "Ubuntu's AppArmor profile for bubblewrap denies capabilities: `cell doctor` there has the remedy";

/** A failed trial is repeated after this time, so that its remedy needs no restart. */
const FAILURE_KEPT_MS = 30 * SECOND;

let last: { readonly problem: string | undefined; readonly untilMs: number } | undefined;

/** Why this machine cannot run images, with the remedy; undefined if it can. Throws if the home is full or read-only. */
export function imageProblem(): string | undefined {
  if (process.platform !== "linux") return "images run only on Linux";
  const bubblewrap = systemProgram("bwrap");
  if (bubblewrap === null) return `bubblewrap is not installed: ${installCommand("bubblewrap")}`;
  if (last === undefined || performance.now() >= last.untilMs) {
    const problem = tryContainer(bubblewrap);
    last = { problem, untilMs: problem === undefined ? Infinity : performance.now() + FAILURE_KEPT_MS };
  }
  return last.problem;
}

/** Whether Cell uses a bubblewrap for which Ubuntu has a profile that denies capabilities. */
export function isBubblewrapConfined(): boolean {
  const bubblewrap = systemProgram("bwrap");
  return bubblewrap !== null && bubblewrap !== OWN_BUBBLEWRAP.path && existsSync(OWN_BUBBLEWRAP.ubuntuFile);
}

function tryContainer(bubblewrap: string): string | undefined {
  using cleanup = new DisposableStack();
  const folder = cleanup.adopt(mkdtempSync(join(cacheDirectory(), "container-")), removeTree);
  for (const name of ["lower", "upper", "work", "view"]) mkdirSync(join(folder, name));
  const trial = { read: [bubblewrap], write: [folder], container: { hasOutbound: false } };
  const problem = tryBubblewrap("own", trial, [TRIAL, "trial", folder, bubblewrap]);
  // A trial on a full disk fails as it does without overlayfs.
  if (problem !== undefined) assertRoom(0, folder);
  return problem !== undefined && isBubblewrapConfined() ? `${problem}. ${APPARMOR_HINT}` : problem;
}
