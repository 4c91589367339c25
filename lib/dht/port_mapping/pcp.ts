import { packIp } from "../../base/mod.ts";
import { askGateway, ownHostTowards } from "./ask_gateway.ts";
import type { LeaseProtocol } from "./port_lease_types.ts";

const VERSION = 2;
const MAP = 1;
const IS_ANSWER = 0x80;
const PACKET_BYTES = 60;
const PROTOCOLS = { udp: 17, tcp: 6 };

/** The Port Control Protocol (RFC 6887, sections 7 and 11). IPv4 addresses are written as mapped ones of IPv6. */
export const leaseByPcp: LeaseProtocol = async (gateway, { transport, port, outsidePort, lifetimeSecs, nonce }) => {
  const datagram = Buffer.alloc(PACKET_BYTES);
  datagram.set([VERSION, MAP]);
  datagram.writeUInt32BE(lifetimeSecs, 4);
  datagram.write(packIp(`::ffff:${await ownHostTowards(gateway)}`), 8, "latin1");
  datagram.set(nonce, 24);
  datagram[36] = PROTOCOLS[transport];
  datagram.writeUInt16BE(port, 40);
  datagram.writeUInt16BE(lifetimeSecs === 0 ? 0 : outsidePort, 42);
  datagram.write(packIp("::ffff:0.0.0.0"), 44, "latin1");
  const answer = await askGateway({
    to: gateway,
    from: gateway.host,
    datagram,
    read(bytes) {
      // A different version or a non-zero result is a refusal. A router that supports only NAT-PMP answers with that
      // protocol's version.
      if (bytes.length >= 4 && (bytes[0] !== VERSION || bytes[3] !== 0)) return "refused";
      const isOurs = bytes.length >= PACKET_BYTES && bytes[1] === (IS_ANSWER | MAP) &&
        bytes.subarray(24, 36).equals(nonce);
      return isOurs ? bytes : undefined;
    },
  });
  if (answer === undefined || answer === "refused") return undefined;
  return {
    host: answer.subarray(56, 60).join("."),
    port: answer.readUInt16BE(42),
    lifetimeSecs: answer.readUInt32BE(4),
  };
};
