import { STAND_IN_ROLE } from "../proxy_protocol/mod.ts";

/** A first message has its length, and then a code. */
const HEAD_BYTES = 8;
/** PostgreSQL refuses a longer first message. */
const STARTUP_BYTES_MAX = 10_000;
const PROTOCOL_MAJOR = 3;
/** The codes of SSLRequest and GSSENCRequest. If the server declines, another first message follows. */
const ENCRYPTION_REQUESTS: readonly number[] = [80877103, 80877104];

/**
 * Passes on the bytes of a PostgreSQL client, with `STAND_IN_ROLE` in place of `user` in its StartupMessage. The proof of
 * the password does not cover that name. All other bytes pass unchanged, also those of TLS and of other protocols.
 */
export async function* withStandInRole(input: AsyncIterable<Uint8Array>, user: string): AsyncGenerator<Uint8Array> {
  let held: Buffer | undefined = Buffer.alloc(0);
  for await (const bytes of input) {
    if (held === undefined) {
      yield bytes;
      continue;
    }
    held = Buffer.concat([held, bytes]);
    while (held.length >= HEAD_BYTES && ENCRYPTION_REQUESTS.includes(held.readUInt32BE(4))) {
      yield held.subarray(0, HEAD_BYTES);
      held = held.subarray(HEAD_BYTES);
    }
    if (held.length < HEAD_BYTES) continue;
    const length = held.readUInt32BE(0);
    const isStartup = held.readUInt16BE(4) === PROTOCOL_MAJOR && length > HEAD_BYTES && length <= STARTUP_BYTES_MAX;
    if (isStartup && held.length < length) continue;
    yield isStartup ? Buffer.concat([renamed(held.subarray(0, length), user), held.subarray(length)]) : held;
    held = undefined;
  }
  if (held?.length) yield held;
}

function renamed(message: Buffer, user: string): Buffer {
  const pairs = message.toString("latin1", HEAD_BYTES).matchAll(/([^\0]+)\0([^\0]*)\0/gy);
  const fields = new Map(pairs.map(([, name, value]) => [name!, value!]));
  const name = Buffer.from(user).toString("latin1");
  if (fields.get("user") !== name) return message;
  // Without a database, the server would look for one with the role's name.
  fields.set("user", STAND_IN_ROLE).set("database", fields.get("database") || name);
  const body = Buffer.from(`${[...fields].flat().join("\0")}\0\0`, "latin1");
  const changed = Buffer.concat([message.subarray(0, HEAD_BYTES), body]);
  changed.writeUInt32BE(changed.length);
  return changed;
}
