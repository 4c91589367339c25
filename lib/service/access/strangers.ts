import { ANYONE, type CellError, notStartedError, plainHost, toCellError } from "../../base/mod.ts";
import { type Link, networkOf } from "../../net/mod.ts";
import { type RpcServer, StrangerQuota } from "../../rpc/mod.ts";
import { type AccessList, isNamed } from "./access_list.ts";

/**
 * The error for a call that the host's port has passed on, unless the list has "*@*". A service without a list admits
 * its own cluster, but not the world.
 */
export function strangerRefusal(service: string, list: AccessList, claimed: string | undefined): CellError | undefined {
  if (claimed !== ANYONE || list.admitsAnyone) return undefined;
  return notStartedError("PERMISSION_DENIED", `calling ${service}: its [cell.access] allow does not have "${ANYONE}"`);
}

/** Returns the receiver of an instance's links from the network. Clusters that only "*@*" admits get quotas by address. */
export function networkAcceptor(server: RpcServer, list: AccessList): (link: Link) => void {
  let quota: StrangerQuota | undefined;
  return (link) => {
    const { peer } = link;
    const isStranger = list.admitsAnyone && peer.kind === "instance" && peer.clusterKey !== undefined &&
      !isNamed(list, peer.service);
    if (!isStranger) return server.accept(link);
    quota ??= new StrangerQuota();
    try {
      server.accept(link, undefined, quota.enter(networkOfAddress(peer.address)));
    } catch (error) {
      link.destroy(toCellError(error));
    }
  };
}

/** Like `networkOf`, for HOST:PORT. */
export function networkOfAddress(address: string): string {
  return networkOf(plainHost(address.slice(0, address.lastIndexOf(":")).replace(/^\[|\]$/g, "")));
}
