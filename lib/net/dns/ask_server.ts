/** Asks one name server, without recursion. The runtime's resolver cannot show the NS records of a referral. */
import { randomInt } from "node:crypto";
import { ifWellFormed, ipText, MalformedError } from "../../base/mod.ts";
import type { ListenAddress } from "../../host/home/mod.ts";
import { type Name, TYPE, writeQuery } from "./dns_message.ts";
import { forwardTo } from "./forward_query.ts";

const HEADER_BYTES = 12;
const FLAG = { authoritative: 0x400, truncated: 0x200 };
const POINTER = 0xc0;
/** No name has more labels, so one with more steps has a loop of pointers. */
const STEPS_MAX = 256;

/** The records in the answer and the authority section of a reply. Names are in lower case, without a final dot. */
export interface ServerReply {
  readonly rcode: number;
  readonly isAuthoritative: boolean;
  readonly isTruncated: boolean;
  /** `value` is the address of A and AAAA, the host of NS, and empty for other types. */
  readonly records: readonly { readonly name: string; readonly type: number; readonly value: string }[];
}

/** Resolves to the server's reply; to undefined without a well-formed one in 5 s. */
export async function askServer(
  server: ListenAddress,
  name: Name,
  type: number,
  transport: "udp" | "tcp",
): Promise<ServerReply | undefined> {
  const id = randomInt(0x10000);
  const bytes = await forwardTo(server)(writeQuery(id, name, type), transport);
  return bytes && readReply(bytes, id);
}

/** Parses the reply to the query with this id. Returns undefined for any other bytes. */
export function readReply(bytes: Uint8Array, id: number): ServerReply | undefined {
  const text = (at: number, length: number): string => {
    if (at + length > bytes.length) throw new MalformedError("the message ends too early");
    return Buffer.from(bytes.subarray(at, at + length)).toString("latin1");
  };
  const uint8 = (at: number): number => text(at, 1).charCodeAt(0);
  const uint16 = (at: number): number => uint8(at) << 8 | uint8(at + 1);
  const nameAt = (start: number): { name: string; end: number } => {
    const labels: string[] = [];
    let end: number | undefined;
    for (let at = start, steps = 0; steps < STEPS_MAX; steps++) {
      const length = uint8(at);
      if (length === 0) return { name: labels.join(".").toLowerCase(), end: end ?? at + 1 };
      if (length >= POINTER) end ??= at + 2;
      // The names end up in a terminal, which would obey control characters.
      else labels.push(text(at + 1, length).replace(/[^\w*-]/g, "?"));
      at = length >= POINTER ? uint16(at) & 0x3fff : at + 1 + length;
    }
    throw new MalformedError("a name has no end");
  };
  return ifWellFormed(() => {
    if (uint16(0) !== id || uint16(4) !== 1) throw new MalformedError("this is no reply to the query");
    const records: ServerReply["records"][number][] = [];
    for (let at = nameAt(HEADER_BYTES).end + 4, left = uint16(6) + uint16(8); left > 0; left--) {
      const { name, end } = nameAt(at);
      const [type, length, data] = [uint16(end), uint16(end + 8), end + 10];
      const isAddress = (type === TYPE.A && length === 4) || (type === TYPE.AAAA && length === 16);
      const value = isAddress ? ipText(text(data, length)) : type === TYPE.NS ? nameAt(data).name : "";
      records.push({ name, type, value });
      at = data + length;
    }
    const flags = uint16(2);
    const has = (flag: number): boolean => (flags & flag) !== 0;
    return { rcode: flags & 0xf, isAuthoritative: has(FLAG.authoritative), isTruncated: has(FLAG.truncated), records };
  });
}
