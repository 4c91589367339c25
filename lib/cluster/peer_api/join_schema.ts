import { NODE_REQUEST_BYTES_MAX } from "../../net/identity/mod.ts";
import { finishSchema, type Schema, type Type } from "../../schema/mod.ts";

const name: Type = { kind: "string", maxLength: 128 };
const nodeRequest: Type = { kind: "bytes", maxLength: NODE_REQUEST_BYTES_MAX };
const secret: Type = { kind: "bytes", maxLength: 64 };
const pem: Type = { kind: "string", maxLength: 16 * 1024 };

/**
 * A machine says by this byte behind the secret that it understands several roots. The schema of joining cannot get a property
 * for it: unauthenticated peers do not negotiate, so machines of 5e40779 would no longer join.
 */
export const KNOWS_ROOTS = 1;

/** Who wants to join, and why it may. */
export interface JoinRequest {
  /** Of the token, with KNOWS_ROOTS behind it where the cluster asks for that. */
  secret: Uint8Array;
  /** The node's public key and name, and proof that it has the private key. */
  request: Uint8Array;
}

/** What a new member needs. */
export interface JoinAnswer {
  /** PEM: the node's with its lineage, and the founder's. */
  certificate: string;
  authority: string;
  /** The keys that datagrams are sealed under, as the gossip module encodes them. */
  gossipKeys: Uint8Array;
  /** HOST:PORT of nodes that gossip. */
  contacts: string[];
}

/** What a node without a certificate may ask: to be let in. */
export const JOIN_SCHEMA: Schema = finishSchema({
  name: "join",
  methods: {
    join: {
      params: [{
        name: "request",
        type: {
          kind: "object",
          properties: {
            secret: { type: secret },
            request: { type: nodeRequest },
          },
        },
      }],
      result: {
        kind: "object",
        properties: {
          certificate: { type: pem },
          authority: { type: pem },
          gossipKeys: { type: { kind: "bytes", maxLength: 4096 } },
          contacts: { type: { kind: "array", items: name, maxItems: 64 } },
        },
      },
    },
  },
  types: {},
});
