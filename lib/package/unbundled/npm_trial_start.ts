import { closeSync, mkdirSync, realpathSync, writeFileSync } from "node:fs";
import { constants } from "node:os";
import { join } from "node:path";
import { MINUTE } from "../../base/mod.ts";
import { refusalsAround } from "../../host/file_trust/mod.ts";
import { type Launch, removeSandboxFiles, TrialSandbox } from "../../host/sandbox/mod.ts";
import { jsonIfReadable, makeTemporaryFolder, textIfReadable } from "../../host/sys/mod.ts";
import { releaseSettings } from "../config/mod.ts";
import { killProcessGroup } from "../bundler/mod.ts";
import {
  TRIAL_LAUNCHER,
  type TrialFailure,
  type TrialOrders,
  type TrialReport,
  type TrialRequest,
} from "../npm_trial/mod.ts";
import type { CodeRequest } from "./packed_code.ts";

/**
 * The timeout for test-loading a service's npm packages, enough for the largest packages on a small board. A service
 * with a longer start timeout gets that time.
 */
const TRIAL_MS = 1 * MINUTE;
/**
 * The environment variables that are passed to the process that test-loads npm packages, so that they find their tools
 * and libraries. No other variable affects what is packed.
 */
const INHERITED = ["PATH", "HOME", "LD_LIBRARY_PATH", "DYLD_LIBRARY_PATH"];
/** The signals that indicate native code that is incompatible with this runtime. */
const CRASHES = new Set(["SIGSEGV", "SIGABRT", "SIGILL", "SIGBUS", "SIGTRAP"]);
const LINKER_FAILURE = /symbol lookup error.*|undefined symbol.*/;
/** bubblewrap exits with this plus the number of the signal that has ended its child. */
const SIGNALLED = 128;

/** Loads the npm packages of one service in child processes, which run in that service's sandbox. */
export class TrialStarts {
  readonly sandbox: TrialSandbox;

  /** `command` is the command line of the child process, which must call `runTrial`. */
  constructor(private readonly command: readonly string[], private readonly code: CodeRequest) {
    const request = { settings: code.config.capsid, isInstalled: code.isPublished === true };
    this.sandbox = new TrialSandbox(request, [...command, TRIAL_LAUNCHER]);
  }

  /**
   * Loads npm packages in a child process with an empty working folder. `read` lists the files that they need. A
   * package that kills the child counts as failed, and the report has no entries for the later imports.
   */
  async run(request: TrialRequest, read: readonly string[]): Promise<TrialReport> {
    const folder = realpathSync(makeTemporaryFolder("cell-trial-"));
    try {
      const cwd = join(folder, "work");
      mkdirSync(cwd);
      const orders: TrialOrders = { ...request, refusals: refusalsAround(request.source) };
      writeFileSync(join(folder, "orders.json"), JSON.stringify(orders));
      const env = Object.fromEntries(
        INHERITED.filter((name) => name in process.env).map((name) => [name, process.env[name]!]),
      );
      const trial = { command: [...this.command, folder], env, files: [], folder: cwd };
      const { launch, canRead } = this.sandbox.wrap(trial, { read, folder });
      const complaints = join(folder, "stderr");
      const child = this.#spawn(launch, cwd, complaints);
      await child.exited;
      killProcessGroup(child.pid);
      // An npm package could forge the report, so drop the files that its sandbox hides.
      const report = jsonIfReadable(join(folder, "report.json"), (written: TrialReport) => ({
        failures: written.failures,
        opened: written.opened.filter(canRead),
        libraries: written.libraries.filter(canRead),
      })) ?? { failures: [], opened: [], libraries: [] };
      if (report.failures.length === request.imports.length) return report;
      return { ...report, failures: [...report.failures, this.#failureOfEnd(child, textIfReadable(complaints) ?? "")] };
    } finally {
      removeSandboxFiles(folder);
    }
  }

  #spawn({ command, env, files }: Launch, cwd: string, complaints: string): Bun.Subprocess {
    try {
      return Bun.spawn([...command], {
        cwd,
        env,
        stdio: ["ignore", "ignore", Bun.file(complaints), ...files],
        timeout: Math.max(TRIAL_MS, releaseSettings(this.code.config).startTimeoutMs),
        killSignal: "SIGKILL",
        // Use a separate process group, so that processes started by a package can be killed too.
        detached: true,
      });
    } finally {
      for (const fd of files) closeSync(fd);
    }
  }

  #failureOfEnd({ signalCode, exitCode }: Bun.Subprocess, complaints: string): TrialFailure {
    const linker = LINKER_FAILURE.exec(complaints)?.[0];
    const reported = Object.entries(constants.signals).find(([, number]) => SIGNALLED + number === exitCode)?.[0];
    const signal = signalCode ?? (this.sandbox.level === "bubblewrap" ? reported : undefined);
    return {
      message: linker ?? `loading it ends the process with ${signal ?? `exit code ${exitCode}`}`,
      isCertain: linker !== undefined || CRASHES.has(String(signal)),
    };
  }
}
