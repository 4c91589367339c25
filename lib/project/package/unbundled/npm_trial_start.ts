import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../../base/mod.ts";
import { jsonIfReadable, makeTemporaryFolder } from "../../../host/sys/mod.ts";
import { releaseSettings } from "../config/release_settings.ts";
import type { ServiceConfig } from "../config/service_config.ts";
import { killProcessGroup } from "../kill_process_group.ts";
import type { TrialFailure, TrialReport, TrialRequest } from "../npm_trial_start_child.ts";

/** A small board loads the largest packages in less. A service that may take longer to start gets that time. */
const TRIAL_MS = 1 * MINUTE;
/** Packages find their tools and libraries by these. Nothing else of the user's environment decides what is packed. */
const INHERITED = ["PATH", "HOME", "LD_LIBRARY_PATH", "DYLD_LIBRARY_PATH"];
/** A process that ends by one of these has run native code that does not work with this runtime. */
const CRASHES = new Set(["SIGSEGV", "SIGABRT", "SIGILL", "SIGBUS", "SIGTRAP"]);
const LINKER_FAILURE = /symbol lookup error.*|undefined symbol.*/;

/**
 * Loads npm packages in a child process, in an empty folder. When one of them ends the child, that is its failure, and the
 * report has no entry for the imports behind it.
 */
export async function trialStart(
  command: readonly string[],
  request: TrialRequest,
  config: ServiceConfig,
): Promise<TrialReport> {
  const folder = makeTemporaryFolder("cell-trial-");
  try {
    const cwd = join(folder, "work");
    mkdirSync(cwd);
    writeFileSync(join(folder, "orders.json"), JSON.stringify(request));
    const complaints = join(folder, "stderr");
    const child = Bun.spawn([...command, folder], {
      cwd,
      env: Object.fromEntries(INHERITED.map((name) => [name, process.env[name]])),
      stdio: ["ignore", "ignore", Bun.file(complaints)],
      timeout: Math.max(TRIAL_MS, releaseSettings(config).startTimeoutMs),
      killSignal: "SIGKILL",
      // A process group of its own holds the processes that a package starts.
      detached: true,
    });
    await child.exited;
    killProcessGroup(child.pid);
    const report = jsonIfReadable(join(folder, "report.json"), (written: TrialReport) => written) ??
      { failures: [], opened: [], libraries: [] };
    if (report.failures.length === request.imports.length) return report;
    return { ...report, failures: [...report.failures, failureOfEnd(child, readFileSync(complaints, "utf8"))] };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function failureOfEnd({ signalCode, exitCode }: Bun.Subprocess, complaints: string): TrialFailure {
  const linker = LINKER_FAILURE.exec(complaints)?.[0];
  return {
    message: linker ?? `loading it ends the process with ${signalCode ?? `exit code ${exitCode}`}`,
    isCertain: linker !== undefined || CRASHES.has(String(signalCode)),
  };
}
