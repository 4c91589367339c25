import { zstdDecompressSync } from "node:zlib";
import { KIB, MIB, toCellError } from "../../base/mod.ts";
import type { Cluster } from "../../cluster/mod.ts";
import { CHANGE_FORMAT, decodeDifference, decodeTable, encodeDifference, encodeTable } from "../../data/changes/mod.ts";
import type { CopyMessage, CopyPeer, MessageOrder, SessionHeader } from "../../data/replication/mod.ts";
import { transferGarbage } from "../../net/mod.ts";

/** The minimum size of a message that is compressed. Compressing a few pages would take longer than sending them. */
const COMPRESSED_BYTES_MIN = 32 * KIB;
const CHANGES_BYTES_MAX = 2 * MIB;
/** The size on the wire from which a message takes the connection for large transfers. */
const BULK_BYTES_MIN = 32 * KIB;
/** A table with fewer blocks and entries is about as small as its digests, so it is sent whole. */
const DIFFERENCE_ITEMS_MIN = 1000;
const NO_DIGESTS: Uint8Array = new Uint8Array(0);

/** Both ends of the methods with which agents copy data. */
export class CopyPeers {
  constructor(private readonly cluster: Cluster, readonly followerOf: (service: string) => CopyPeer) {}

  /** Returns a client for the follower that stores a copy of the service's data on `node`. */
  of(service: string, node: string): CopyPeer {
    const agent = (isBulk = false) => this.cluster.networkFor("copying data").remoteNodes.agentOf(node, isBulk);
    return {
      async open({ failovers, ...header }, similar) {
        const isWorthIt = similar !== undefined &&
          similar.entries.size + similar.blocks >= DIFFERENCE_ITEMS_MIN;
        const digests = isWorthIt ? similar.digests : NO_DIGESTS;
        const args = [service, header, CHANGE_FORMAT, digests] as const;
        const answer = failovers ? agent().openCopyAfter(...args, [...failovers]) : agent().openCopyAs(...args);
        const [_format, id, ...pieces] = await Array.fromAsync(answer);
        const table = await (isWorthIt ? decodeDifference(similar, pieces) : decodeTable(pieces));
        return { id: Buffer.from(id!).toString(), table };
      },
      point: async () => (await agent().copyPoint(service).catch(ignoreMissing))?.[0],
      keepHistory: (checksum) => agent().keepCopyHistory(service, checksum),
      send(message, order) {
        const isCompressed = message.changes.length >= COMPRESSED_BYTES_MIN;
        if (isCompressed) transferGarbage.count(message.changes.length);
        const changes = isCompressed ? Bun.zstdCompressSync(message.changes, { level: 1 }) : message.changes;
        const piece = { ...message, changes, isCompressed };
        return agent(changes.length >= BULK_BYTES_MIN).sendPiece(service, piece, order.number, order.base);
      },
    };
  }

  /** Begins a session. Yields the format of its changes, the id of this node's copy, and the pieces of its table. */
  async *open(service: string, header: SessionHeader, digests: Uint8Array): AsyncGenerator<Uint8Array, void, void> {
    yield Uint8Array.of(CHANGE_FORMAT);
    const { id, table } = await this.followerOf(service).open(header);
    yield Buffer.from(id);
    yield* digests.length > 0 ? encodeDifference(table, digests) : encodeTable(table);
  }

  receive(service: string, message: CopyMessage & { isCompressed: boolean }, order: MessageOrder): Promise<void> {
    const changes = message.isCompressed
      ? zstdDecompressSync(message.changes, { maxOutputLength: CHANGES_BYTES_MAX })
      : message.changes;
    if (message.isCompressed) transferGarbage.count(changes.length);
    return this.followerOf(service).send({ ...message, changes }, order);
  }
}

/** Rethrows an error unless it means that the other agent lacks the service. */
function ignoreMissing(error: unknown): undefined {
  if (toCellError(error).code !== "NOT_FOUND") throw error;
}
