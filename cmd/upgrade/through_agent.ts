import { CellError, KIB, MINUTE, MS, pollWithin } from "../../lib/base/mod.ts";
import type { Member, UpgradeStatus } from "../../lib/service/agent_api/mod.ts";
import { askNodes, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import type { Binary } from "../setup/find_binary.ts";

/** The timeout for an agent's upgrade status. Before its first answer, the agent hashes its binary, perhaps from a busy SD card. */
export const STATUS_MS_MAX: number = 2 * MINUTE;
/**
 * The maximum time that a node may be unreachable during its upgrade. It allows for starting the new agent and, if that
 * fails, the old one again.
 */
const SILENCE_MS_MAX = 4 * MINUTE;
const PIECE_BYTES = 256 * KIB;
const POLL_MS = 250 * MS;

/**
 * Sends a binary to a node's agent, and waits for the upgrade. Throws ABORTED if the node does not end up running that
 * binary.
 */
export async function upgradeThroughAgent(
  member: Member,
  binary: Binary,
  allowsDowngrade: boolean,
): Promise<UpgradeStatus> {
  {
    await using agent = await connectToAgent({ node: member.id });
    const request = { sha256: binary.sha256, allowsDowngrade, sizeBytes: binary.bytes.length };
    await Array.fromAsync(agent.beginUpgrade(request, piecesOf(binary)));
  }
  const status = await untilIdle(member);
  const { sha256, failure } = status;
  if (failure !== null) throw new CellError("ABORTED", failure.reason);
  if (sha256 !== binary.sha256) {
    throw new CellError("ABORTED", "a concurrent cell upgrade has installed a different binary on the node");
  }
  return status;
}

/** Waits until no upgrade is running on a node. Throws UNAVAILABLE if the node stays unreachable. */
export async function untilIdle(member: Member): Promise<UpgradeStatus> {
  let heardAtMs = performance.now();
  const ask = async (): Promise<UpgradeStatus | undefined> => {
    const { value, error } = (await askNodes([member], (agent) => agent.upgradeStatus(), STATUS_MS_MAX))[0]!;
    if (error === undefined) heardAtMs = performance.now();
    else if (performance.now() - heardAtMs > SILENCE_MS_MAX) {
      throw new CellError(
        "UNAVAILABLE",
        `${member.name} has not come back: ${error.message}\nOn that machine, upgrade/failure.json in the home says why, and what to run`,
      );
    }
    return value;
  };
  return (await pollWithin(Infinity, ask, (status) => status?.isUpgrading === false, { intervalMs: POLL_MS }))!;
}

async function* piecesOf({ bytes }: Binary): AsyncGenerator<Uint8Array, void, void> {
  for (let offset = 0; offset < bytes.length; offset += PIECE_BYTES) {
    yield await Bun.zstdCompress(bytes.subarray(offset, offset + PIECE_BYTES));
  }
}
