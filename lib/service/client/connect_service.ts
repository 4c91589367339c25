import {
  checkedRouting,
  chooseTransport,
  type ConnectServiceOptions,
  type RemoteService,
  ServiceClient,
} from "../../rpc/routing/mod.ts";
import { chooseDirectory } from "../discovery/mod.ts";
import { OpenClient, OpenDirectory, ownNameOf, resolveOpen } from "../federation/mod.ts";
import { localAgent } from "../network/mod.ts";
import { callerRoutingOf } from "./routing_config.ts";
import { fullName } from "../../base/mod.ts";
import { ownScope } from "../../host/home/mod.ts";
import { clientClassOf } from "./stage_keys.ts";

/**
 * Returns a client that connects on its first call, so the service need not be running yet. Throws INVALID_ARGUMENT for
 * an invalid name or transport.
 */
export function openService(name: string, options: ConnectServiceOptions = {}): RemoteService {
  return clientOf(name, options);
}

/** Connects to a service. Throws NOT_FOUND, with near names, when nobody serves it. */
export async function connectService(name: string, options: ConnectServiceOptions = {}): Promise<RemoteService> {
  const client = clientOf(name, options);
  try {
    await client.connect();
    return client;
  } catch (error) {
    await client.close();
    throw error;
  }
}

function clientOf(name: string, options: ConnectServiceOptions): ServiceClient {
  const routing = { ...callerRoutingOf(name), ...checkedRouting(options.routing ?? {}) };
  const scope = ownScope();
  const service = fullName(name, scope);
  const directory = chooseDirectory(service, chooseTransport(options.transport));
  if (directory instanceof OpenDirectory) {
    return new OpenClient(ownNameOf(service), directory, { ...options, routing }, {
      resolve: (isUrgent) => resolveOpen(service, isUrgent),
      drop: (sha256, key, address) => localAgent().dropHost(service, sha256, key, address),
      open: (local) => new ServiceClient(local, chooseDirectory(local, "uds"), { ...options, transport: "uds" }),
    });
  }
  return new (clientClassOf(service, scope.stage?.name))(ownNameOf(service), directory, { ...options, routing });
}
