import { readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { setRuntimeOptions } from "../../service/mod.ts";
import { type Refusal, refuseForeignCode } from "../../host/file_trust/mod.ts";
import { confineTrial } from "../../host/sandbox/mod.ts";

/**
 * The argument of `cell __trial`, the command that test-loads npm packages, that makes it start a sandbox: it calls
 * `launchConfined` with the remaining arguments.
 */
export const TRIAL_LAUNCHER = "confine";

/** An import of an npm package by one of the user's files. */
export interface TrialImport {
  readonly importer: string;
  readonly specifier: string;
  /** Whether the import is a `require`, for which a package may have other files than for `import`. */
  readonly isRequired: boolean;
  /** The package's native addons, at least one of which must load. Many packages load theirs only on first use. */
  readonly addons: readonly string[];
}

/** The npm imports to test-load in a child process (a trial). */
export interface TrialRequest {
  /** The service's file. It is not run. */
  readonly source: string;
  readonly imports: readonly TrialImport[];
}

/** The content of `orders.json`, the input of the child process that test-loads npm packages. */
export interface TrialOrders extends TrialRequest {
  readonly refusals: readonly Refusal[];
}

/** The result of test-loading npm packages, which the child process writes to `report.json`. */
export interface TrialReport {
  /** For each import that was finished: why it failed, or null. */
  readonly failures: readonly (TrialFailure | null)[];
  /** The modules that were loaded and the files that were read. */
  readonly opened: readonly string[];
  /** The shared libraries that were loaded. */
  readonly libraries: readonly string[];
}

/** Why a package does not load. */
export interface TrialFailure {
  readonly message: string;
  /**
   * Whether the npm package would certainly fail when deployed, because a module or an addon is missing or unusable.
   * Other failures may be due to the empty environment of the test load.
   */
  readonly isCertain: boolean;
}

/** The functions of `node:fs` whose first argument is a file that is read. */
const READERS = ["readFileSync", "readFile", "openSync", "open", "createReadStream"];
const CERTAIN =
  /MODULE_NOT_FOUND|ERR_DLOPEN_FAILED|Cannot find (?:module|package)|native (?:build|binding)|bindings file/i;

/**
 * Test-loads the npm packages that `orders.json` in `folder` names, and writes `report.json` there. It runs in a child
 * process of the build.
 */
export async function runTrial(folder: string, sdk: object): Promise<void> {
  const { source, imports, refusals } = JSON.parse(readFileSync(join(folder, "orders.json"), "utf8")) as TrialOrders;
  confineTrial();
  setRuntimeOptions({});
  await refuseForeignCode(source, refusals);
  Bun.plugin({
    name: "cell",
    setup(build) {
      build.module("cell", () => ({ exports: { ...sdk }, loader: "object" }));
      build.onLoad({ filter: /./, namespace: "cell" }, () => {
        throw new Error("services cannot be called while npm packages are test-loaded");
      });
    },
  });
  const before = new Set(mappedLibraries());
  const opened = recordReads();
  const failures: (TrialFailure | null)[] = [];
  // Ignore errors from background work that a package starts.
  for (const event of ["uncaughtException", "unhandledRejection"]) process.on(event, () => {});
  for (const one of imports) {
    failures.push(await load(one).then(() => null, failureOf));
    // Write the report after each import, because the next import may crash the process.
    const report: TrialReport = {
      failures,
      opened: [...opened, ...Object.keys(createRequire(source).cache)],
      libraries: mappedLibraries().filter((path) => !before.has(path)),
    };
    writeFileSync(join(folder, "report.json"), JSON.stringify(report));
  }
}

async function load({ importer, specifier, isRequired, addons }: TrialImport): Promise<void> {
  const require = createRequire(importer);
  await import(isRequired ? require.resolve(specifier) : Bun.resolveSync(specifier, join(importer, "..")));
  if (addons.length === 0 || mappedLibraries().some((path) => addons.includes(path))) return;
  let failure: Error | undefined;
  for (const addon of addons) {
    try {
      return void require(addon);
    } catch (error) {
      failure ??= Object.assign(new Error((error as Error).message), { code: "ERR_DLOPEN_FAILED" });
    }
  }
  throw failure;
}

function failureOf(thrown: unknown): TrialFailure {
  const { code = "", message = String(thrown) } = (thrown ?? {}) as { code?: unknown; message?: unknown };
  return { message: String(message).trim().split("\n", 1)[0]!, isCertain: CERTAIN.test(`${code} ${message}`) };
}

function recordReads(): Set<string> {
  const opened = new Set<string>();
  const fs = process.getBuiltinModule("node:fs");
  for (const api of [fs, fs.promises] as unknown as Record<string, (...args: unknown[]) => unknown>[]) {
    for (const name of READERS.filter((name) => name in api)) {
      api[name] = new Proxy(api[name]!, {
        apply(read, self, args: unknown[]) {
          const [path] = args;
          if (typeof path === "string" || path instanceof URL) opened.add(String(path).replace(/^file:\/\//, ""));
          return Reflect.apply(read, self, args);
        },
      });
    }
  }
  return opened;
}

/** Returns the shared libraries that this process has loaded. Empty outside Linux. */
function mappedLibraries(): string[] {
  if (process.platform !== "linux") return [];
  return [...new Set(readFileSync("/proc/self/maps", "utf8").match(/\/.*\.(?:node|so[.\d]*)$/gm))];
}
