import { PUBLIC_KEY_BYTES, ROOTS_BYTES_MAX } from "../../net/identity/mod.ts";
import type { Method, Type } from "../../schema/mod.ts";

/** Processes that an agent names as outdated. */
export const OUTDATED_MAX = 16;

/** A node's list of roots: its digest, and its statements unless the other side has the same or has not asked. */
export interface RootsMessage {
  digest: string;
  list: Uint8Array;
}

/** The calls between agents that are about roots: part of `PeerApi`. */
export interface RootPeer {
  /** Takes the caller's statements, and answers with this node's if the digests still differ. */
  roots(message: RootsMessage): Promise<RootsMessage>;
  /** Makes the key that this node will hold, and gives its public half. For managers. */
  holderKey(): Promise<Uint8Array>;
  /** The processes of this node that are not known to understand several roots. */
  outdated(): Promise<string[]>;
}

const message: Type = {
  kind: "object",
  properties: {
    digest: { type: { kind: "string", maxLength: 32 } },
    list: { type: { kind: "bytes", maxLength: ROOTS_BYTES_MAX } },
  },
};

/** The methods of `RootPeer`. */
export const ROOT_METHODS: { readonly [Name in keyof RootPeer]: Omit<Method, "gene"> } = {
  roots: { params: [{ name: "message", type: message }], result: message, idempotent: true },
  holderKey: { params: [], result: { kind: "bytes", maxLength: PUBLIC_KEY_BYTES } },
  outdated: {
    params: [],
    result: { kind: "array", items: { kind: "string", maxLength: 128 }, maxItems: OUTDATED_MAX },
    idempotent: true,
  },
};
