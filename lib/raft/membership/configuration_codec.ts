import { ByteReader, ByteWriter, MalformedError } from "../../base/mod.ts";
import { type Configuration, membersOf } from "./configuration.ts";
import { MEMBER_ID_BYTES_MAX, MEMBERS_MAX } from "./membership_limits.ts";
import type { MemberId } from "./member_id.ts";

/**
 * The role bits of a member in an encoded configuration. Several may be set, since a member can be both an old and a
 * new voter of a joint configuration.
 */
const BITS = { voters: 1, outgoing: 2, learners: 4, learnersNext: 8, joining: 16 } as const;
type ListName = keyof typeof BITS;
const LISTS = Object.keys(BITS) as ListName[];
const BITS_END = 32;

/**
 * Encodes a configuration for a log entry: version u8 (1), autoLeave u8, count u8, and for each member, in order, its
 * id prefixed by its length (u8) and a byte of role bits.
 */
export function encodeConfiguration(configuration: Configuration): Uint8Array {
  const members = membersOf(configuration);
  const writer = new ByteWriter(3 + members.length * 40);
  writer.uint8(VERSION).uint8(configuration.autoLeave ? 1 : 0).uint8(members.length);
  for (const id of members) {
    const bits = LISTS.reduce((sum, list) => sum + (configuration[list].includes(id) ? BITS[list] : 0), 0);
    writer.ascii(id).uint8(bits);
  }
  return writer.finish();
}

const VERSION = 1;

/** Reads what `encodeConfiguration` wrote. Throws `MalformedError` at anything else. */
export function decodeConfiguration(bytes: Uint8Array): Configuration {
  const reader = new ByteReader(bytes);
  const version = reader.uint8("the version of a configuration");
  if (version !== VERSION) throw new MalformedError(`a configuration has version ${version}, expected ${VERSION}`);
  const autoLeave = reader.uint8("autoLeave") === 1;
  const count = reader.uint8("the number of members");
  if (count > MEMBERS_MAX) throw new MalformedError(`a configuration has ${count} members, expected ${MEMBERS_MAX}`);
  const lists: Record<ListName, MemberId[]> = { voters: [], outgoing: [], learners: [], learnersNext: [], joining: [] };
  let previous = "";
  for (let index = 0; index < count; index++) {
    const id = reader.ascii(MEMBER_ID_BYTES_MAX, "the id of a member");
    if (id <= previous) throw new MalformedError(`member ${id} follows ${previous}, expected ids in order`);
    previous = id;
    const bits = reader.uint8("what a member is");
    if (bits === 0 || bits >= BITS_END) throw new MalformedError(`member ${id} is ${bits}, expected 1 to 31`);
    for (const list of LISTS) if ((bits & BITS[list]) !== 0) lists[list].push(id);
  }
  reader.finish("a configuration");
  return { ...lists, autoLeave };
}
