import { CellError } from "../../base/mod.ts";
import { type Claim, dataDirectory, runDataDirectory } from "../../host/home/mod.ts";
import type { Handler } from "../../rpc/mod.ts";
import type { RunSummary } from "../agent_api/mod.ts";

/** Something that lives as long as a service and has state of its own, such as the runs of its workflows. */
export interface Companion {
  /** Its answers to an operator's requests, by name. See `ServerOptions.manage`. */
  readonly requests: { readonly [name: string]: (...args: never[]) => unknown };
  /** Called when the service begins to drain. Resolves when its work has ended, which should be after `drained`. */
  stop(drained: Promise<void>, graceMs: number): Promise<void>;
}

/** The facts that a companion gets about its service. */
export interface CompanionContext {
  /** The service's full name, with its stage. */
  readonly service: string;
  /** The folder for its files: the data folder of a deployed service, or one in the home under `cell run`. */
  readonly folder: string;
  readonly log: (line: string) => void;
}

/** A handler that may need a companion. Handlers with the same function share one. It is opened before the first call. */
export interface ServedHandler extends Handler {
  companion?: (context: CompanionContext) => Promise<Companion>;
}

/** All companions of a service. */
export interface Companions extends Pick<Companion, "stop"> {
  manage(request: string, args: unknown[]): unknown;
  /** The answer to the request `runSummary`, or undefined without workflows. Throws after a `stop` that was cut short. */
  runSummary(): RunSummary | undefined;
}

/** Opens the companions that the handlers need. Returns undefined if there are none. */
export async function openCompanions(
  handlers: Record<string, ServedHandler>,
  { name: service, number }: Claim,
  log: (line: string) => void,
): Promise<Companions | undefined> {
  const openers = [...new Set(Object.values(handlers).flatMap(({ companion }) => companion ?? []))];
  if (openers.length === 0) return undefined;
  const folder = number === undefined ? runDataDirectory(service) : dataDirectory(service);
  const companions = await Promise.all(openers.map((open) => open({ service, folder, log })));
  return {
    manage(request, args) {
      const companion = companions.find(({ requests }) => Object.hasOwn(requests, request));
      if (companion === undefined) throw new CellError("NOT_FOUND", `${service} does not know the request ${request}`);
      return companion.requests[request]!(...args as never[]);
    },
    runSummary: () =>
      companions.flatMap(({ requests }) => requests["runSummary"] ?? [])[0]?.() as RunSummary | undefined,
    stop: async (drained, graceMs) =>
      void await Promise.all([drained, ...companions.map((one) => one.stop(drained, graceMs))]),
  };
}
