import { readFileSync } from "node:fs";
import type { BunTsconfigOptions } from "../../schema/typescript/mod.ts";
import { runForksInRuntime } from "./child_process_fork.ts";
import { type DataOwner, dataOwner, ownInstance, ownService, setOwnService } from "../process/mod.ts";
import { installedModules, installModules, type ModulesOptions } from "./virtual_modules.ts";
import { compileByOptions, offerOptionsToThread, runtimeOptions } from "./runtime_tsconfig.ts";
import { callerRouting, type ServiceRouting, setCallerRouting } from "../client/mod.ts";

/** The key of the environment data that passes the settings to a new thread. */
const SETTINGS_KEY = "cell: modules";
/** Matches code that may start a thread of `node:worker_threads`, or pass a file to a package that does. */
const MAY_START_THREADS = /worker_threads|\bimport\.meta\.(?!main|env)|\b__(?:dirname|filename)\b/;

interface ThreadSettings {
  readonly modules: Omit<ModulesOptions, "sdk">;
  readonly service: string | undefined;
  readonly instance: string | undefined;
  readonly dataOwner: DataOwner | undefined;
  readonly options: BunTsconfigOptions;
  readonly routing: Pick<ServiceRouting, "of">;
}

type WorkerClass = new (url: string | URL, options?: { preload?: string | string[] }) => object;

/**
 * Gives "cell", "cell:NAME" and the compiler options to the threads that this one starts. They load the module `preload`
 * first, which calls `initializeThread`. Loading `node:worker_threads` costs 2 MB, so it is touched only when one of the user's
 * `files` may use it; undefined stands for any file. A forked process gets the runtime, without these modules.
 */
export function passModulesToThreads(preload: string, files: Iterable<string> | undefined): void {
  runForksInRuntime();
  const targets: unknown[] = [globalThis];
  if (files === undefined || [...files].some((file) => MAY_START_THREADS.test(readFileSync(file, "latin1")))) {
    // Get `node:worker_threads` without `import`. An import would fix its exports before `Worker` is patched, so user
    // code would get the unpatched class.
    targets.push(process.getBuiltinModule("node:worker_threads"));
  }
  for (const target of targets as { Worker: WorkerClass }[]) {
    target.Worker = class Worker extends target.Worker {
      constructor(url: string | URL, options: { preload?: string | string[] } = {}) {
        const { sdk: _, ...modules } = installedModules()!;
        const settings: ThreadSettings = {
          modules,
          service: ownService(),
          instance: ownInstance(),
          dataOwner: dataOwner(),
          options: runtimeOptions(),
          routing: callerRouting(),
        };
        process.getBuiltinModule("node:worker_threads").setEnvironmentData(SETTINGS_KEY, settings);
        const waitUntilRead = offerOptionsToThread();
        // Preload this module last, because the check that refuses foreign code must come first.
        super(url, { ...options, preload: [...[options.preload ?? []].flat(), preload] });
        waitUntilRead();
      }
    };
  }
}

/**
 * Installs "cell", "cell:NAME" and the compiler options in a new thread; see `passModulesToThreads`. Returns a
 * `DataOwner` if the service has replicated data. The thread must then hold back its output until its writes are
 * replicated.
 */
export function initializeThread(sdk: object, preload: string): DataOwner | undefined {
  const settings = process.getBuiltinModule("node:worker_threads").getEnvironmentData(SETTINGS_KEY) as ThreadSettings;
  setOwnService(settings.service, settings.instance);
  setCallerRouting(settings.routing);
  installModules({ ...settings.modules, sdk });
  compileByOptions(settings.options);
  passModulesToThreads(preload, undefined);
  return settings.dataOwner;
}
