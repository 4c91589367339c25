import { KIB, PORT_MAX } from "../../base/mod.ts";
import { finishSchema, type Schema, type Type } from "../../schema/mod.ts";

/** The names of a port's seed and relay. No offer has them, since its name begins with its author's key. */
export const SEED = "seed";
export const RELAY = "relay";

/** A caller that waits at a relay until the guest answers its ticket. */
export interface Arrival {
  readonly ticket: string;
  /** The caller's IPv4 address or IPv6 /64, by the relay's word. */
  readonly network: string;
}

const text: Type = { kind: "string", maxLength: 128 };
const arrival: Type = { kind: "object", properties: { ticket: { type: text }, network: { type: text } } };
const port: Type = { kind: "integer", format: "u16", minimum: 1, maximum: PORT_MAX };
const author = { name: "author", type: text };
const signature: Type = { kind: "bytes", maxLength: 64 };
const piece: Type = { kind: "bytes", maxLength: 256 * KIB };
/** The signature of an agent's `relay`, which `relayedPipe` calls. */
const relay = {
  params: [{ name: "instance", type: text }, { name: "bytes", type: piece, stream: true as const }],
  result: piece,
  resultStream: true as const,
};

/** `item` streams what the seed also serves over HTTP. */
export const SEED_SCHEMA: Schema = finishSchema({
  name: SEED,
  methods: { item: { params: [{ name: "item", type: text }], result: piece, resultStream: true } },
  types: {},
});

/** The class `Relay` of `lib/open/relay` describes the methods. */
export const RELAY_SCHEMA: Schema = finishSchema({
  name: RELAY,
  methods: {
    dialBack: { params: [{ name: "port", type: port }], result: text },
    attend: {
      params: [author, { name: "key", type: text }, { name: "signature", type: signature }],
      result: { kind: "array", items: arrival, maxItems: 256 },
      resultStream: true,
    },
    guests: {
      params: [author],
      result: { kind: "array", items: { kind: "string", pattern: "^[0-9a-f]{8}$" }, maxItems: 256 },
    },
    relay,
    answer: relay,
  },
  types: {},
});

/** The key in the DHT of the machines that would relay for an author's hosts. */
export function relaysKeyOf(authority: string): string {
  return `relays:${authority}`;
}

/** The key in the DHT of the relays that have such guests. A guest has got through to each, so few of them time out. */
export function guestsKeyOf(authority: string): string {
  return `guests:${authority}`;
}
