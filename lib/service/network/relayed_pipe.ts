import { type CellError, KIB } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import type { Link } from "../../net/mod.ts";
import { bytePipe } from "../../net/tls/mod.ts";
import { createClient } from "../../rpc/mod.ts";
import { finishSchema, type Schema, type Type } from "../../schema/mod.ts";

/** The maximum size of one chunk in a relayed pipe. */
export const PIECE_BYTES_MAX = 256 * KIB;
/** The maximum length of an instance name, as in the agent's schema. */
const INSTANCE_LENGTH_MAX = 128;

/** A pipe through the agent of another node, which sees only encrypted bytes. */
export interface RelayedPipe {
  readonly pipe: ReturnType<typeof bytePipe>;
  /** Keeps the process alive, which the pipe by itself does not. */
  ref(): void;
  unref(): void;
  /**
   * Resolves when the relaying agent is about to stop, because it leaves its cluster or its binary is replaced. See
   * `Link.stopping`.
   */
  readonly stopping: Promise<CellError>;
}

/**
 * Opens a byte pipe to `instance` through the agent at the other end of `relayLink`. The instance is on that agent's
 * node, or on the node with the id `onward`. The link closes with the pipe.
 */
export function relayedPipe(relayLink: Link, node: string, instance: string, onward?: string): RelayedPipe {
  const ref = relayLink.ref.bind(relayLink);
  const unref = relayLink.unref.bind(relayLink);
  // Stop the relay's RPC client from keeping the process alive, because its call stays in flight as long as the pipe
  // exists. Only the calls made through the pipe should keep the process alive.
  const held = Object.assign(relayLink, { ref: () => {}, unref: () => {} });
  const { promise: stopping, resolve: onDraining } = Promise.withResolvers<CellError>();
  const [method, target] = onward === undefined
    ? ["relay", [instance]] as const
    : ["pass", [onward, instance]] as const;
  const client = createClient(held, { schema: relaySchema(method), service: `the agent of node ${node}`, onDraining });
  const pipe = bytePipe((outgoing) =>
    client.stream(method, [...target, inPieces(outgoing)]) as AsyncGenerator<Uint8Array, void, void>
  );
  pipe.once("close", () => void client.close());
  return { pipe, ref, unref, stopping };
}

async function* inPieces(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
  for await (const bytes of source) {
    for (let start = 0; start < bytes.length; start += PIECE_BYTES_MAX) {
      yield bytes.subarray(start, start + PIECE_BYTES_MAX);
    }
  }
}

/** Returns the schema of the relay method of another node's agent. */
export function relaySchema(method: "relay" | "pass" = "relay"): Schema {
  const name: Type = { kind: "string", maxLength: INSTANCE_LENGTH_MAX };
  const piece: Type = { kind: "bytes", maxLength: PIECE_BYTES_MAX };
  return finishSchema({
    name: NUCLEUS,
    methods: {
      [method]: {
        params: [
          ...(method === "pass" ? [{ name: "node", type: name }] : []),
          { name: "instance", type: name },
          { name: "bytes", type: piece, stream: true },
        ],
        result: piece,
        resultStream: true,
      },
    },
    types: {},
  });
}
