import { isPrivateAddress } from "../../base/mod.ts";
import type { NodeRecord } from "../gossip/mod.ts";

const LARGE_LAN_MEMBERS = 10;

/** Decides `AgentDialer.isOnLargeLan` for one of `live` members. QUIC stays first on a path that loses packets. */
export function isOnLargeLan(
  { addresses, isBehindRouter }: Pick<NodeRecord, "addresses" | "isBehindRouter">,
  live: number,
  losesPackets: boolean,
): boolean {
  return live >= LARGE_LAN_MEMBERS && !isBehindRouter && isPrivateAddress(addresses[0]!) && !losesPackets;
}
