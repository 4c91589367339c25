import { placeOf } from "./untrusted_packages.ts";
import { pluginFor, type Refusal, refusedImport } from "./import_refusal.ts";

/** The imports that a thread must refuse. */
export interface ImportPolicy {
  /** The file that the process runs. */
  readonly source: string;
  readonly refusals: readonly Refusal[];
  /** The module that each new thread loads first, to inherit the policy. */
  readonly preload: string;
}

/** The key of the environment data through which a thread inherits its parent's policy. */
const POLICY_KEY = "cell: code of others";

/** The runtime's own resolution of `require`, which it lets programs replace. */
interface Resolution {
  _resolveFilename(specifier: string, importer: { filename?: string } | undefined, ...rest: unknown[]): string;
}

type WorkerClass = new (url: string | URL, options?: { preload?: string | string[] }) => object;

/** Enforces the policy in this thread, and passes it to the threads that it starts. */
export function refuseInThread(policy: ImportPolicy): void {
  Bun.plugin(pluginFor(policy.refusals));
  refuseRequired(policy);
  // Do not use `import` here, or user code would later get the unpatched module.
  const threads = process.getBuiltinModule("node:worker_threads");
  threads.setEnvironmentData(POLICY_KEY, policy);
  for (const scope of [globalThis, threads] as unknown as { Worker: WorkerClass }[]) {
    scope.Worker = class Worker extends scope.Worker {
      constructor(url: string | URL, options: { preload?: string | string[] } = {}) {
        super(url, { ...options, preload: [policy.preload, ...[options.preload ?? []].flat()] });
      }
    };
  }
}

/** The policy of the thread that has started this one. */
export function inheritedPolicy(): ImportPolicy | undefined {
  return process.getBuiltinModule("node:worker_threads").getEnvironmentData(POLICY_KEY) as ImportPolicy | undefined;
}

/**
 * Also checks `require` by importer and package name, because the resolved path of a symlinked package does not show
 * which node_modules it came from.
 */
function refuseRequired({ source, refusals }: ImportPolicy): void {
  const modules = process.getBuiltinModule("node:module");
  const resolution = modules as unknown as Resolution;
  const resolve = resolution._resolveFilename;
  resolution._resolveFilename = function (specifier, importer, ...rest) {
    const place = modules.isBuiltin(specifier) ? undefined : placeOf(specifier, importer?.filename ?? source);
    const found = refusals.find(({ path }) => path === place);
    if (found !== undefined) throw refusedImport(specifier, found);
    return resolve.call(this, specifier, importer, ...rest);
  };
}
