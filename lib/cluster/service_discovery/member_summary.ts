import { formatAddress } from "../../base/mod.ts";
import type { ClusterMember } from "../gossip/mod.ts";
import type { Member } from "../../service/agent_api/mod.ts";

/**
 * Converts a gossip member to the `Member` that the agent's API returns. `instances` is its number of catalog entries.
 */
export function memberSummary(
  { id, state, record, forMs, slowRttMs, isUnmeasured }: ClusterMember,
  instances: number,
): Member {
  const [host = ""] = record.addresses;
  return {
    name: record.name,
    id,
    address: formatAddress(host, record.nodePort),
    state,
    sinceMs: forMs,
    region: record.region,
    zone: record.zone,
    version: record.version,
    instances,
    isAuthority: record.isAuthority,
    isSelf: false,
    ...slowRttMs !== undefined && { slowRttMs },
    ...isUnmeasured && { isUnmeasured },
  };
}
