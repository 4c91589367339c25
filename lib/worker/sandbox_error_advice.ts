import { orElse } from "../base/mod.ts";
import { INSTALLED_VARIABLE } from "../service/agent_api/mod.ts";
import { home, NETWORK_VARIABLE, SANDBOX_VARIABLE } from "../host/home/mod.ts";
import { capsidTable } from "../host/sandbox/mod.ts";
import { type PackageManifest, packageManifest } from "../package/mod.ts";
import { openingAdvice, refusedPathIn } from "./hidden_path_advice.ts";
import type { WorkerArguments } from "./worker_arguments.ts";

const REFUSED = /\b(?:EROFS|EPERM|EACCES)\b/;
/** Matches SQLite's errors for an unwritable database or journal, which hide the system's error code. */
const DATABASE = /\bSQLITE_(?:CANTOPEN|READONLY)|unable to open database file|attempt to write a readonly database/;
/** Matches the connection errors of sockets, the resolver and `fetch`. */
const UNREACHED =
  /\b(?:ECONNREFUSED|ENETUNREACH|ENOTFOUND|EAI_AGAIN|ESERVFAIL|connect EACCES|Unable to connect|Failed to connect)\b|typo in the url/;
/** The error of ssh for a root-owned file that was created or replaced after the sandbox started. */
const SSH_REFUSAL = "Bad owner or permissions on /";
/** Matches a refused write to the package, whose path the worker has shortened. `fileAdviser` explains that error. */
export const WRITE_TO_PACKAGE: RegExp = /\bEROFS: [^\n']*'(\w[^\n']*)'/;
const MISSING = /\bENOENT\b[^\n']*'(\/[^\n']*)'/;

/** A program that looks for optional files names several before the one at which it fails. */
const TOLD_PATHS_MAX = 5;

/** Reads what a service reports. */
export interface SandboxAdviser {
  /** Takes an error that the worker has caught. */
  onError(line: string): void;
  /** Takes the output of the service and its children, in which only errors with a path count. */
  onOutput(text: string): void;
}

/**
 * Returns an adviser that passes advice to `note` after the first error that the sandbox may have caused. The system's
 * own message, such as "no such file", would mislead the user.
 */
export function sandboxAdviser(worker: WorkerArguments, note: (line: string) => void): SandboxAdviser {
  const level = process.env[SANDBOX_VARIABLE];
  if (level === undefined) return { onError: () => {}, onOutput: () => {} };
  const manifest = (): PackageManifest | undefined => orElse(() => packageManifest(worker.package), undefined);
  // The advice does not fit an image, whose worker runs no code of the service.
  const advise = (advice: string): void => {
    if (manifest()?.image === undefined) note(advice);
  };
  const isInstalled = process.env[INSTALLED_VARIABLE] !== undefined;
  const network = process.env[NETWORK_VARIABLE];
  let isTold = false;
  let isToldOfNetwork = false;
  const toldPaths = new Set<string>();
  /** Returns whether `text` names a path that a line of cell.toml would open. */
  const tellPath = (text: string): boolean => {
    const refused = isInstalled || toldPaths.size >= TOLD_PATHS_MAX ? undefined : refusedPathIn(text);
    if (refused === undefined) return false;
    if (toldPaths.has(refused.path)) return true;
    toldPaths.add(refused.path);
    if (manifest()?.capsid === undefined) return false;
    advise(`the sandbox (${level}) may be the cause. ${openingAdvice(refused, capsidTable(worker.service))}`);
    return true;
  };
  const onError = (line: string): void => {
    if (network !== undefined && UNREACHED.test(line)) {
      if (!isToldOfNetwork) {
        advise(
          `the sandbox (${level}) may be the cause. With network = "${network}" it reaches services, but no address`,
        );
      }
      isToldOfNetwork = true;
      return;
    }
    if (level === "bubblewrap" && !isTold && line.includes(SSH_REFUSAL)) {
      isTold = true;
      const remedy = `\`cell restart ${worker.service}\` shows it the present settings of ssh`;
      return advise(`the sandbox (${level}) may be the cause: root's files appear as those of nobody. ${remedy}`);
    }
    if (WRITE_TO_PACKAGE.test(line) || tellPath(line)) return;
    const isDatabase = DATABASE.test(line);
    const missing = MISSING.exec(line)?.[1];
    if (isTold || (missing === undefined && !isDatabase && !REFUSED.test(line))) return;
    if (missing?.startsWith(`${home()}/data/${worker.service}/`) || missing?.startsWith(`${home()}/packages/`)) return;
    const seesMachine = !isInstalled && manifest()?.capsid === undefined;
    if (seesMachine && missing?.startsWith(`${home()}/`) === false) return;
    isTold = true;
    const remedy = isInstalled
      ? "A service that was installed from elsewhere sees only its own files"
      : `Below [cell.capsid] in cell.toml, ${
        seesMachine ? "" : "read and write open paths, and "
      }sandbox = "off" lifts it`;
    const journal = isDatabase ? " A database needs its whole folder, for its journal." : "";
    advise(`the sandbox (${level}) may be the cause.${journal} ${remedy}`);
  };
  return { onError, onOutput: tellPath };
}
