import { resolve } from "node:path";
import { CellError, fullName, notStartedError } from "../../base/mod.ts";
import { home as ownHome, LocklessOwners, ownScope } from "../../host/home/mod.ts";
import { dialNodeSocket } from "../../net/mod.ts";
import {
  checkedRouting,
  type ConnectServiceOptions,
  type Directory,
  parseTransport,
  type ServiceClient,
} from "../../rpc/routing/mod.ts";
import { activateOn, BridgedDirectory, type MachineAccess, MachineDirectory, openBridge } from "../discovery/mod.ts";
import { isOpenName, ownNameOf } from "../federation/mod.ts";
import { clientClassOf } from "./stage_keys.ts";

/** Returns a `MachineAccess` that works under Node, without locks, shared memory or libc. */
function portableAccess(home: () => string): MachineAccess {
  const owners = new LocklessOwners(home);
  return {
    home,
    ownersOf: (service) => owners.all().filter((owner) => owner.service === service),
    ownerOf: (id) => owners.one(id),
    servedNames: () => [...new Set(owners.all().map(({ service }) => service))],
    async dial(owner) {
      try {
        return await dialNodeSocket(owner.socket, owner.pid ?? 0);
      } catch (error) {
        if (error instanceof CellError && error.code === "UNAVAILABLE") owners.onRefused(owner);
        throw error;
      }
    },
  };
}

/**
 * Returns a directory that refuses every call to another cluster's service. A test can still import the service and
 * mock it.
 */
function outOfReach(name: string): Directory {
  const message = `connecting to ${name}: only what cell runs or deploys can call another cluster. In a test, mock it.`;
  return {
    list: () => Promise.resolve([]),
    find: () => Promise.reject(notStartedError("FAILED_PRECONDITION", message)),
  };
}

/**
 * Like `openService` for any JavaScript runtime, with the same balancing and retries: a client over Unix sockets, which
 * reaches other nodes through a bridge (`lib/agent/socket_bridge`) unless the transport is "uds". Throws
 * FAILED_PRECONDITION for any other transport. `home` replaces $CELL_HOME.
 */
export function openPortably(name: string, options: ConnectServiceOptions = {}, home?: string): ServiceClient {
  const transport = parseTransport(options.transport ?? "auto", "the option transport");
  if (transport !== "auto" && transport !== "uds") {
    throw new CellError(
      "FAILED_PRECONDITION",
      `connecting to ${name} with the transport "${transport}": outside of cell run, calls go over Unix sockets only`,
    );
  }
  const homePath = home === undefined ? undefined : resolve(home);
  const scope = ownScope();
  const called = fullName(name, scope);
  const ownName = ownNameOf(called);
  const access = portableAccess(() => homePath ?? ownHome());
  const directory = isOpenName(called)
    ? openBridge(access, called)
    : ownName !== called
    ? outOfReach(name)
    : transport === "uds"
    ? new MachineDirectory(access, (service, species) => activateOn(access, service, species))
    : new BridgedDirectory(access, options.schema?.species);
  return new (clientClassOf(called, scope.stage?.name))(ownName, directory, {
    ...options,
    transport: "uds",
    routing: checkedRouting(options.routing ?? {}),
  });
}
