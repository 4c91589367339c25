/** The answers for the delegated name. No I/O. */
import { isIPv4 } from "node:net";
import { ANSWER_TTL_MS, SECOND, shuffle } from "../../base/mod.ts";
import { lowerCase, type Question, RCODE, type RecordData, type Reply, TYPE } from "../../net/dns/mod.ts";
import type { PublicZone } from "../../service/agent_api/mod.ts";

/** Returns the TXT values of a name in the zone, which is in lower case and has no final dot. Must not reject. */
export type TextsOf = (name: string) => readonly string[] | Promise<readonly string[]>;

/** The content of the zone. */
export interface ZoneContent extends Pick<PublicZone, "name" | "nameServers" | "addresses"> {
  readonly textsOf: TextsOf;
}

/** Answers a question. Every name in the zone exists and has the same addresses, so no answer shows a service. */
export function answerInZone(zone: ZoneContent, { name, type }: Question): Reply | Promise<Reply> {
  const apex = zone.name.split(".");
  const labels = lowerCase(name);
  const isInside = Bun.deepEquals(labels.slice(-apex.length), apex);
  if (!isInside || type === TYPE.AXFR || type === TYPE.IXFR) return { rcode: RCODE.REFUSED };
  const server = zone.nameServers[0]?.split(".") ?? apex;
  // The serial is constant, because there are no secondary servers, and all nodes must give the same.
  const soa: RecordData = { type: "SOA", server, mailbox: ["hostmaster", ...apex.slice(1)], serial: 1 };
  const replyWith = (answers: readonly RecordData[], ttlSeconds = ANSWER_TTL_MS / SECOND): Reply =>
    answers.length > 0
      ? { rcode: RCODE.NOERROR, answers, ttlSeconds }
      : { rcode: RCODE.NOERROR, authority: { name: name.slice(-apex.length), ...soa }, ttlSeconds };
  const isApex = labels.length === apex.length;
  switch (type) {
    case TYPE.A:
    case TYPE.AAAA:
    case TYPE.ANY: {
      const all = zone.addresses.map((address) => ({ type: isIPv4(address) ? "A" : "AAAA", address } as const));
      // ANY gets one set of records (RFC 8482), so it amplifies no more than another question.
      const wanted = type === TYPE.ANY ? TYPE[all[0]?.type ?? "A"] : type;
      return replyWith(shuffle(all.filter((record) => TYPE[record.type] === wanted), Math.random));
    }
    case TYPE.NS:
      return replyWith(isApex ? zone.nameServers.map((host) => ({ type: "NS", target: host.split(".") })) : []);
    case TYPE.SOA:
      return replyWith(isApex ? [soa] : []);
    case TYPE.TXT:
      // A resolver that kept this answer would hide the next challenge from the certificate authority.
      return Promise.resolve(zone.textsOf(labels.join(".")))
        .then((texts) => replyWith(texts.map((text) => ({ type: "TXT", text })), 0));
    default:
      return replyWith([]);
  }
}
