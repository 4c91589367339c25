import { NUCLEUS, ownNetwork } from "../../host/home/mod.ts";
import { activateOn } from "./start_on_demand.ts";
import { BridgedDirectory } from "./bridged_directory.ts";
import { type Directory, ServiceClient, type TransportChoice } from "../../rpc/routing/mod.ts";
import {
  DHT_SERVICE,
  FederatedDirectory,
  isOpenName,
  OpenDirectory,
  parseForeignName,
  resolveOpen,
} from "../federation/mod.ts";
import { MachineDirectory, NATIVE_ACCESS } from "./local_directory.ts";
import {
  type CertificateSubject,
  ClusterDirectory,
  localAgent,
  LocalOnlyDirectory,
  NetworkDialer,
} from "../network/mod.ts";
import { remoteNode } from "./remote_node.ts";

/**
 * Returns the directory in which a client finds a service: this machine, and the rest of the cluster unless the
 * transport is local. The node agent is always this machine's. `NAME@ed25519:...` is looked up in that cluster. A
 * sandbox without a network reaches other nodes only through its agent's bridges, if at all. `who` is the calling
 * instance, if the process has several.
 */
export function chooseDirectory(service: string, transport: TransportChoice, who?: CertificateSubject): Directory {
  const remote = remoteNode();
  if (remote !== undefined) return remote.directory;
  if (isOpenName(service)) return new OpenDirectory(service, (isUrgent) => resolveOpen(service, isUrgent));
  const foreign = parseForeignName(service);
  if (foreign !== undefined) {
    const dht = new ServiceClient(DHT_SERVICE, chooseDirectory(DHT_SERVICE, "auto", who), { transport: "auto" });
    return new FederatedDirectory(foreign, dht, new NetworkDialer(localAgent(), who));
  }
  const local = new MachineDirectory(NATIVE_ACCESS, (service, species) => activateOn(NATIVE_ACCESS, service, species));
  if (service === NUCLEUS || ownNetwork() === "none") return local;
  const isLocalTransport = transport === "uds" || transport === "shm";
  if (ownNetwork() === "cluster") return new BridgedDirectory(NATIVE_ACCESS, undefined, isLocalTransport);
  const agent = localAgent();
  if (isLocalTransport) return new LocalOnlyDirectory({ local, agent, transport });
  const dialer = new NetworkDialer(agent, who);
  const isInsisting = transport === "quic" || transport === "tls";
  return new ClusterDirectory({ local, agent, dialer, isInsisting });
}
