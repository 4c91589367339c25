/**
 * `cell restore --drill`. This process downloads the backup into a temporary home. The agent and its services then run
 * under bubblewrap, without a network and without the machine's files, so nothing that they do can reach production.
 */
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { TemporaryFolder } from "../../lib/backup/home/mod.ts";
import {
  drillFolderOf,
  readRestoreRecord,
  restoreCluster,
  type RestoreRequest,
  resultIn,
} from "../../lib/backup/cluster/restore/mod.ts";
import { CellError } from "../../lib/base/mod.ts";
import { packagesDirectory } from "../../lib/host/home/mod.ts";
import { effectiveUserId } from "../../lib/host/sys/mod.ts";
import { packageManifest, usedHostFoldersOf } from "../../lib/package/mod.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { EXIT } from "../command/exit_code.ts";
import { commandsIfLost, drillSummary, planLines, type ServiceOutcome } from "../restore/restore_text.ts";
import { reportLosses, reportOf, type RestoreReport } from "../restore/run_restore.ts";
import { escapeControls } from "../terminal/escape_controls.ts";
import { say } from "../terminal/stderr.ts";

/** The programs and libraries that services may need. They are mounted read-only. */
const SYSTEM_FOLDERS = ["/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/etc", "/opt", "/nix", "/sys"];
const ISOLATION = ["--unshare-all", "--unshare-user", "--die-with-parent", "--new-session"];
/** Root hands the drill to this user, so that no service can change the mounts. */
const NOBODY = 65_534;
const AS_NOBODY = ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups", "--pdeathsig=KILL"];
/** The home's path in the sandbox. It is short, because the paths of sockets are. */
const INNER_HOME = "/drill";

/** Rehearses a restore, and deletes its home afterwards. Throws FAILED_PRECONDITION without bubblewrap. */
export async function runDrill(request: RestoreRequest): Promise<RestoreReport> {
  const bwrap = usableBubblewrap();
  // /tmp may be in memory.
  await using folder = new TemporaryFolder(join(process.env["TMPDIR"] || "/var/tmp", "cell-drill-"));
  process.env["CELL_HOME"] = folder.path;
  say(`downloading into ${folder.path}`);
  const plan = await restoreCluster(request, true);
  for (const line of planLines(plan)) say(escapeControls(line));
  say("starting the services without a network");
  const command = [...sandboxCommand(bwrap, folder.path), ...selfCommand("__restore", "drill")];
  const env = { PATH: process.env["PATH"], HOME: "/tmp", CELL_HOME: INNER_HOME };
  const child = Bun.spawn(command, { env, stdio: [Buffer.from("null"), "pipe", "inherit"] });
  const outcomes = resultIn<ServiceOutcome[]>(await child.stdout.text(), "the drill");
  await child.exited;
  const report = reportOf(plan, outcomes, []);
  say(drillSummary(outcomes));
  reportLosses(plan);
  for (const what of plan.uncovered) say(escapeControls(`error: the backup lacks ${what}`));
  if (plan.uncovered.length > 0) process.exitCode = EXIT.failed;
  return report;
}

/** Within the drill, runs the commands that a restore prints for lost members. Only the services' outcomes count. */
export async function rehearseSteps(): Promise<void> {
  const { plan } = readRestoreRecord()!;
  if (plan.members.length === 0) return;
  // The agent takes `[cell.data]` over by itself in a drill.
  for (const words of commandsIfLost(plan, plan.services.filter(({ hasData }) => !hasData))) {
    const command = [...selfCommand(), ...words, ...words[0] === "data" ? ["--yes"] : []];
    await Bun.spawn(command, { stdio: ["ignore", "ignore", "ignore"] }).exited;
  }
}

/** For root, an outer bubblewrap makes the mounts, whose sources the other user may be unable to reach. */
function sandboxCommand(bwrap: string, home: string): string[] {
  const mounts = mountOptions(home);
  if (effectiveUserId() !== 0) return [bwrap, ...ISOLATION, "--proc", "/proc", ...mounts];
  execFileSync("chown", ["-hR", `${NOBODY}:${NOBODY}`, home]);
  const outer = [bwrap, "--die-with-parent", "--bind", "/proc", "/proc", ...mounts];
  return [...outer, ...AS_NOBODY, bwrap, ...ISOLATION, "--dev-bind", "/", "/", "--proc", "/proc"];
}

function mountOptions(home: string): string[] {
  const isSystem = (path: string): boolean => SYSTEM_FOLDERS.some((folder) => `${path}/`.startsWith(`${folder}/`));
  // After sudo or su, PATH may name folders that this user cannot enter, on which bubblewrap fails.
  const programs = (process.env["PATH"] ?? "").split(":").filter((path) => path.startsWith("/") && existsSync(path));
  const binaries = selfCommand().map((path, index) => index === 0 ? path : dirname(path));
  const readable = [...SYSTEM_FOLDERS, ...[...programs, ...binaries].filter((path) => !isSystem(path))];
  const folders = hostFolders();
  // An empty folder stands in for a host folder that the backup lacks, so that its service can start.
  const standIn = (path: string): string[] =>
    existsSync(drillFolderOf(home, path))
      ? ["--dir", dirname(path), "--bind", drillFolderOf(home, path), path]
      : emptyFolder(path);
  return [
    ...["--dev", "/dev", "--dir", "/run"],
    ...["/tmp", "/dev/shm", "/var/tmp"].flatMap(emptyFolder),
    ...folders.filter((path) => !isSystem(path)).flatMap(standIn),
    ...readable.flatMap((path) => ["--dir", dirname(path), "--ro-bind-try", path, path]),
    ...folders.filter((path) => isSystem(path) && existsSync(`${path}/`)).flatMap(standIn),
    ...["--bind", home, INNER_HOME, "--chdir", "/"],
  ];
}

function emptyFolder(path: string): string[] {
  return ["--dir", dirname(path), "--perms", "1777", "--tmpfs", path];
}

/** The folders of the machine that the restored packages use. */
function hostFolders(): string[] {
  const manifests = readdirSync(packagesDirectory()).filter((name) => !name.startsWith(".")).map(packageManifest);
  return [...new Set(manifests.flatMap(usedHostFoldersOf))];
}

function usableBubblewrap(): string {
  const bwrap = Bun.which("bwrap");
  if (bwrap === null || (effectiveUserId() === 0 && Bun.which("setpriv") === null)) {
    throw new CellError(
      "FAILED_PRECONDITION",
      "a drill needs Linux with bubblewrap: apt install bubblewrap util-linux",
    );
  }
  const trial = [bwrap, ...ISOLATION, "--ro-bind", "/", "/", "--proc", "/proc", "true"];
  const { success, stderr } = Bun.spawnSync(effectiveUserId() === 0 ? [...AS_NOBODY, ...trial] : trial);
  if (success) return bwrap;
  throw new CellError("FAILED_PRECONDITION", `a drill needs bubblewrap, which fails here: ${String(stderr).trim()}`);
}
