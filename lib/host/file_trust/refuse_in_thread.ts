import { placeOf } from "./foreign_packages.ts";
import { pluginFor, type Refusal, refusedImport } from "./refusal.ts";

/** What a thread does not import. */
export interface Orders {
  /** The file that the process runs. */
  readonly source: string;
  readonly refusals: readonly Refusal[];
  /** The module that each new thread loads first, to take the orders over. */
  readonly preload: string;
}

/** Under this name a thread finds the orders of the one that has started it. */
const ORDERS = "cell: code of others";

/** The runtime's own resolution of `require`, which it lets programs replace. */
interface Resolution {
  _resolveFilename(specifier: string, importer: { filename?: string } | undefined, ...rest: unknown[]): string;
}

type WorkerClass = new (url: string | URL, options?: { preload?: string | string[] }) => object;

/** Follows the orders in this thread, and gives them to those that it starts. */
export function refuseInThread(orders: Orders): void {
  Bun.plugin(pluginFor(orders.refusals));
  refuseRequired(orders);
  // Not by an import: after one, user code would get the module as it was then.
  const threads = process.getBuiltinModule("node:worker_threads");
  threads.setEnvironmentData(ORDERS, orders);
  for (const holder of [globalThis, threads] as unknown as { Worker: WorkerClass }[]) {
    holder.Worker = class Worker extends holder.Worker {
      constructor(url: string | URL, options: { preload?: string | string[] } = {}) {
        super(url, { ...options, preload: [orders.preload, ...[options.preload ?? []].flat()] });
      }
    };
  }
}

/** The orders of the thread that has started this one. */
export function givenOrders(): Orders | undefined {
  return process.getBuiltinModule("node:worker_threads").getEnvironmentData(ORDERS) as Orders | undefined;
}

/** A link in a node_modules leads to a path that says nothing; of `require` it is known who asks for which package. */
function refuseRequired({ source, refusals }: Orders): void {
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
