import { EXCHANGE_BYTES_MAX } from "../gossip/mod.ts";
import { NODE_REQUEST_BYTES_MAX } from "../../net/identity/mod.ts";
import { finishSchema, type Schema, type Type } from "../../schema/mod.ts";
import { ARTIFACT_METHODS, type ArtifactPeer } from "./artifact_methods.ts";
import { EVENT_METHODS, type EventPeer } from "./event_methods.ts";
import { FLEET_METHODS } from "./fleet_record_methods.ts";
import { ROOT_METHODS, type RootPeer } from "./root_key_methods.ts";

/** One piece of what a pipe carries. */
export const PIECE_BYTES_MAX = 256 * 1024;
/** A schema as JSON. */
export const SCHEMA_LENGTH_MAX = 4 * 1024 * 1024;

/** One signed coordinate, and how many of them an answer has. */
const STATEMENT_BYTES_MAX = 256;
const STATEMENTS_MAX = 10_001;

const NAME_LENGTH_MAX = 128;

const exchanged: Type = { kind: "bytes", maxLength: EXCHANGE_BYTES_MAX };
const piece: Type = { kind: "bytes", maxLength: PIECE_BYTES_MAX };
const name: Type = { kind: "string", maxLength: NAME_LENGTH_MAX };
const schemaText: Type = { kind: "string", maxLength: SCHEMA_LENGTH_MAX };
const answer: Type = { kind: "boolean" };
const nodeRequest: Type = { kind: "bytes", maxLength: NODE_REQUEST_BYTES_MAX };
const secret: Type = { kind: "bytes", maxLength: 64 };
const pem: Type = { kind: "string", maxLength: 16 * 1024 };

/** What the agents of two nodes say to each other, each with its certificate. */
export interface PeerApi extends ArtifactPeer, EventPeer, RootPeer {
  /** What the caller knows of the cluster, for what this node knows that the caller does not. */
  exchange(request: Uint8Array): Promise<Uint8Array>;
  /** One step of comparing the records of kept services. */
  records(request: Uint8Array): Promise<Uint8Array>;
  /** Whether this node lives: asked when datagrams got no answer. */
  probe(): Promise<boolean>;
  /** Whether a service of this name is deployed here, even if no instance runs now. FAILED_PRECONDITION: it is stopped. */
  has(service: string): Promise<boolean>;
  /** Starts an instance of a service that is deployed here and sleeps; false when there is none of this name. */
  wake(service: string): Promise<boolean>;
  /** A schema that this node has, as JSON; empty when it has none of this species. */
  speciesSchema(species: string): Promise<string>;
  /** The signed coordinates that this node knows, its own included. */
  coordinates(): Promise<Uint8Array[]>;
  /** A new certificate for the calling node, which made the request: answered by authorities. PEM, with its lineage. */
  renew(request: Uint8Array): Promise<string>;
  /** Bytes between the caller and an instance of this node, or its agent, which encrypt what they say. For every member's processes. */
  relay(instance: string, bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void>;
  /** `relay` of another node, which has a reverse tunnel to this one. For every member's processes. */
  pass(node: string, instance: string, bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void>;
  /** An item of the registry, such as "packages/HASH". NOT_FOUND: this node does not offer it. */
  lend(item: string): AsyncGenerator<Uint8Array, void, void>;
  /** Whether the calling node cannot be reached at its own addresses, as seen from here. */
  isBehindRouter(): Promise<boolean>;
  /** A connection in the other direction: this agent calls the methods of the calling one over it. */
  tether(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void>;
  /** A connection to this agent's own methods, for a command at the calling node. */
  agent(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void>;
}

/** The methods of `PeerApi`. */
export const PEER_SCHEMA: Schema = finishSchema({
  name: "nucleus",
  methods: {
    exchange: { params: [{ name: "request", type: exchanged }], result: exchanged, idempotent: true },
    probe: { params: [], result: answer, idempotent: true },
    has: { params: [{ name: "service", type: name }], result: answer, idempotent: true },
    wake: { params: [{ name: "service", type: name }], result: answer, idempotent: true },
    speciesSchema: { params: [{ name: "species", type: name }], result: schemaText, idempotent: true },
    coordinates: {
      params: [],
      result: { kind: "array", items: { kind: "bytes", maxLength: STATEMENT_BYTES_MAX }, maxItems: STATEMENTS_MAX },
      idempotent: true,
    },
    renew: { params: [{ name: "request", type: nodeRequest }], result: pem, idempotent: true },
    relay: {
      params: [{ name: "instance", type: name }, { name: "bytes", type: piece, stream: true }],
      result: piece,
      resultStream: true,
    },
    pass: {
      params: [{ name: "node", type: name }, { name: "instance", type: name }, {
        name: "bytes",
        type: piece,
        stream: true,
      }],
      result: piece,
      resultStream: true,
    },
    ...ARTIFACT_METHODS,
    ...EVENT_METHODS,
    ...FLEET_METHODS,
    ...ROOT_METHODS,
    lend: { params: [{ name: "item", type: name }], result: piece, resultStream: true },
    isBehindRouter: { params: [], result: answer, idempotent: true },
    tether: { params: [{ name: "bytes", type: piece, stream: true }], result: piece, resultStream: true },
    agent: { params: [{ name: "bytes", type: piece, stream: true }], result: piece, resultStream: true },
  },
  types: {},
});

/** What a node without a certificate may ask: to be let in. */
export interface JoinApi {
  join(request: JoinRequest): Promise<JoinAnswer>;
}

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

/** The method of `JoinApi`. */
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
