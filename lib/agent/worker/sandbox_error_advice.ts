import { orElse } from "../../base/mod.ts";
import { INSTALLED_VARIABLE } from "../../service/agent_api/mod.ts";
import { home, NETWORK_VARIABLE, SANDBOX_VARIABLE } from "../../host/home/mod.ts";
import { packageManifest } from "../../package/mod.ts";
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

/**
 * Wraps `note` to add advice after the first error that the sandbox may have caused. The system's own message, such as
 * "no such file", would mislead the user.
 */
export function withSandboxAdvice(worker: WorkerArguments, note: (line: string) => void): (line: string) => void {
  const level = process.env[SANDBOX_VARIABLE];
  if (level === undefined) return note;
  let isImage: boolean | undefined;
  // The advice does not fit an image, whose worker runs no code of the service.
  const advise = (advice: string): void => {
    isImage ??= orElse(() => packageManifest(worker.package).image !== undefined, false);
    if (!isImage) note(advice);
  };
  const isInstalled = process.env[INSTALLED_VARIABLE] !== undefined;
  const network = process.env[NETWORK_VARIABLE];
  let isTold = false;
  let isToldOfNetwork = false;
  return (line) => {
    note(line);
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
    if (WRITE_TO_PACKAGE.test(line)) return;
    const isDatabase = DATABASE.test(line);
    const missing = MISSING.exec(line)?.[1];
    if (isTold || (missing === undefined && !isDatabase && !REFUSED.test(line))) return;
    if (missing?.startsWith(`${home()}/data/${worker.service}/`) || missing?.startsWith(`${home()}/packages/`)) return;
    const seesMachine = !isInstalled && packageManifest(worker.package).capsid === undefined;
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
}
