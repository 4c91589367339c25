/**
 * Keeps users from changing a node's own services while its upgrade may still fail. Going back restores `state.db`, and
 * would undo the change. The cluster's services are in its records, which stay.
 */
import { holdsWithin, MS, notStartedError, SECOND } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import type { Handler } from "../../rpc/mod.ts";
import type { AgentMethods } from "../../service/agent_api/mod.ts";

/** The agent sees the end of an upgrade up to two seconds after `cell upgrade`, whose script may deploy next. */
const WAIT_MS_MAX = 5 * SECOND;
const POLL_MS = 200 * MS;

/** The dependencies of `holdDuringUpgrade`. */
export interface UpgradeFacts {
  isUpgrading(): Promise<boolean>;
  isKept(service: string): Promise<boolean>;
}

const first = (service: string, ..._: unknown[]): string[] => [service];
const named = ({ service }: { service: string }, ..._: unknown[]): string[] => [service];

/** The methods that may write `state.db`, each with the services that it changes. */
// deno-fmt-ignore
const CHANGES: { readonly [Method in keyof AgentMethods]?: (...args: Parameters<AgentMethods[Method]>) => string[] } = {
  deploy: named, deployCanary: named, deployScaled: named, install: (requests) => requests.map(({ name }) => name),
  rollback: first, undoRelease: first, setSecrets: first, remove: first, scale: first, scaleByLoad: first, stop: first,
  // The upgrade itself restarts the agent.
  restart: (service) => service === NUCLEUS ? [] : [service],
};

/** Returns the handlers, of which those that change a node's own service throw FAILED_PRECONDITION during an upgrade. */
export function holdDuringUpgrade(handlers: Record<string, Handler>, facts: UpgradeFacts): Record<string, Handler> {
  return Object.fromEntries(
    Object.entries(handlers).map(([method, handler]) => {
      const servicesOf = CHANGES[method as keyof AgentMethods];
      if (servicesOf === undefined) return [method, handler];
      async function fn(...args: unknown[]): Promise<unknown> {
        for (const service of Reflect.apply(servicesOf!, undefined, args)) await untilLasting(service, facts);
        return await Reflect.apply(handler.fn, handler.self, args);
      }
      return [method, { fn }];
    }),
  );
}

async function untilLasting(service: string, { isUpgrading, isKept }: UpgradeFacts): Promise<void> {
  if (!await isUpgrading() || await isKept(service)) return;
  if (await holdsWithin(WAIT_MS_MAX, async () => !await isUpgrading(), { intervalMs: POLL_MS })) return;
  throw notStartedError(
    "FAILED_PRECONDITION",
    `changing ${service}: this node is being upgraded, and a failure would undo the change. Repeat it after cell upgrade`,
  );
}
