import { INSTALLED_VARIABLE } from "../agent_api/mod.ts";
import { home, SANDBOX_VARIABLE } from "../home/mod.ts";
import { packageManifest } from "../package/mod.ts";
import type { WorkerArguments } from "./worker_arguments.ts";

const REFUSED = /\b(?:EROFS|EPERM|EACCES|ENETUNREACH)\b/;
const MISSING = /\bENOENT\b[^\n']*'(\/[^\n']*)'/;

/**
 * `note`, with advice behind the first error that the sandbox may have caused. The system's own words, such as "no such file",
 * would send people looking in the wrong place.
 */
export function withSandboxAdvice(worker: WorkerArguments, note: (line: string) => void): (line: string) => void {
  const level = process.env[SANDBOX_VARIABLE];
  if (level === undefined) return note;
  const isInstalled = process.env[INSTALLED_VARIABLE] !== undefined;
  let isTold = false;
  return (line) => {
    note(line);
    const missing = MISSING.exec(line)?.[1];
    if (isTold || (missing === undefined && !REFUSED.test(line))) return;
    if (missing?.startsWith(`${home()}/data/${worker.service}/`) || missing?.startsWith(`${home()}/packages/`)) return;
    const seesMachine = !isInstalled && packageManifest(worker.package).capsid === undefined;
    if (seesMachine && missing?.startsWith(`${home()}/`) === false) return;
    isTold = true;
    const remedy = isInstalled
      ? "A service that was installed from elsewhere sees only its own files"
      : `Below [cell.capsid] in cell.toml, ${
        seesMachine ? "" : "read and write open paths, and "
      }sandbox = "off" lifts it`;
    note(`the sandbox (${level}) may be the cause. ${remedy}`);
  };
}
