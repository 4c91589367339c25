import { NODE_REQUEST_BYTES_MAX } from "../../net/identity/mod.ts";
import { finishSchema, type Schema, type Type } from "../../schema/mod.ts";

const name: Type = { kind: "string", maxLength: 128 };
const nodeRequest: Type = { kind: "bytes", maxLength: NODE_REQUEST_BYTES_MAX };
const secret: Type = { kind: "bytes", maxLength: 64 };
const pem: Type = { kind: "string", maxLength: 16 * 1024 };

/**
 * The byte that a joining machine appends to the token's secret to declare that it supports multiple root keys. It
 * cannot be a field of the request: unauthenticated peers do not negotiate schemas, so a changed schema would keep
 * machines of the previous version from joining.
 */
export const KNOWS_ROOTS = 1;

/** The request of a machine to join the cluster. */
export interface JoinRequest {
  /** The secret of the join token, followed by KNOWS_ROOTS if the cluster requires it. */
  secret: Uint8Array;
  /** The node's public key and name, and proof that it has the private key. */
  request: Uint8Array;
}

/** The credentials and contacts that a new member gets. */
export interface JoinAnswer {
  /** The node's certificate with its lineage, as PEM. */
  certificate: string;
  /** The founder's certificate, as PEM. */
  authority: string;
  /** The keys that encrypt gossip datagrams, in the encoding of the gossip module. */
  gossipKeys: Uint8Array;
  /** HOST:PORT of nodes that gossip. */
  contacts: string[];
}

/** The only method that a node without a certificate may call. */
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
