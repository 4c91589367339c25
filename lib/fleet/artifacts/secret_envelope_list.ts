import { ByteReader, ByteWriter, MalformedError } from "../../base/mod.ts";

/** The maximum number of secrets of one service. */
export const SECRETS_MAX = 128;
/** The maximum length of a secret's name. */
export const SECRET_NAME_LENGTH_MAX = 128;

/** The first byte of an encoded list. It differs from an envelope's first byte. */
const FORMAT = 0x81;
const HASH_BYTES = 32;
const NAME_LENGTH_MAX = 128;

/** A secret without its value. */
export interface ListedSecret {
  readonly name: string;
  /** The id of the envelope with its value. */
  readonly envelope: string;
  readonly setAtMs: number;
  /** The name of the node at which it was set. */
  readonly setBy: string;
}

/**
 * The list of a release's envelopes, the encrypted values of its variables and secrets. A release stores this list's
 * hash.
 */
export interface EnvelopeList {
  readonly service: string;
  /** The id of the envelope with the variables of `--env` and `--env-file`; undefined if there are none. */
  readonly env: string | undefined;
  /** The secrets, sorted by name. */
  readonly secrets: readonly ListedSecret[];
}

/** The ids of all envelopes of a list. */
export function envelopesOf({ env, secrets }: EnvelopeList): string[] {
  return [...(env === undefined ? [] : [env]), ...secrets.map(({ envelope }) => envelope)];
}

/** Encodes a list deterministically: equal lists give equal bytes. */
export function encodeEnvelopeList({ service, env, secrets }: EnvelopeList): Uint8Array {
  const writer = new ByteWriter().uint8(FORMAT).ascii(service);
  if (env === undefined) writer.uint8(0);
  else writer.uint8(1).hex(env);
  writer.uint8(secrets.length);
  for (const { name, envelope, setAtMs, setBy } of secrets.toSorted((a, b) => a.name < b.name ? -1 : 1)) {
    writer.ascii(name).hex(envelope).uint48(setAtMs).ascii(setBy);
  }
  return writer.finish();
}

/** Decodes an envelope list. Throws `MalformedError`. */
export function decodeEnvelopeList(bytes: Uint8Array): EnvelopeList {
  const reader = new ByteReader(bytes);
  const format = reader.uint8("the format");
  if (format !== FORMAT) throw new MalformedError(`a list of boxes has format ${format}, expected ${FORMAT}`);
  const service = reader.ascii(NAME_LENGTH_MAX, "the service");
  const env = reader.uint8("whether there are variables") === 0 ? undefined : reader.hex(HASH_BYTES, "their box");
  const secrets = Array.from({ length: reader.uint8("the number of secrets") }, () => ({
    name: reader.ascii(SECRET_NAME_LENGTH_MAX, "a secret's name"),
    envelope: reader.hex(HASH_BYTES, "a secret's box"),
    setAtMs: reader.uint48("a secret's time"),
    setBy: reader.ascii(NAME_LENGTH_MAX, "a secret's writer"),
  }));
  reader.finish("a list of boxes");
  return { service, env, secrets };
}
