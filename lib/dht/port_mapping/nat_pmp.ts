import { askGateway } from "./ask_gateway.ts";
import type { Gateway, LeaseProtocol } from "./port_lease_types.ts";

const OPCODES = { address: 0, udp: 1, tcp: 2 };
const IS_ANSWER = 0x80;
const ADDRESS_ANSWER_BYTES = 12;
const MAP_ANSWER_BYTES = 16;

/** NAT-PMP (RFC 6886, sections 3.2 to 3.4). */
export const leaseByNatPmp: LeaseProtocol = async (gateway, { transport, port, outsidePort, lifetimeSecs }) => {
  const address = await exchange(gateway, Buffer.of(0, OPCODES.address), ADDRESS_ANSWER_BYTES);
  if (address === undefined) return undefined;
  const request = Buffer.alloc(12);
  request[1] = OPCODES[transport];
  request.writeUInt16BE(port, 4);
  request.writeUInt16BE(lifetimeSecs === 0 ? 0 : outsidePort, 6);
  request.writeUInt32BE(lifetimeSecs, 8);
  const answer = await exchange(gateway, request, MAP_ANSWER_BYTES);
  return answer &&
    { host: address.subarray(8, 12).join("."), port: answer.readUInt16BE(10), lifetimeSecs: answer.readUInt32BE(12) };
};

/** Sends a request. Returns the answer if it is complete and reports success. */
async function exchange(gateway: Gateway, datagram: Buffer, answerBytes: number): Promise<Buffer | undefined> {
  const read = (bytes: Buffer) => bytes.length >= 4 && bytes[1] === (IS_ANSWER | datagram[1]!) ? bytes : undefined;
  const answer = await askGateway({ to: gateway, from: gateway.host, datagram, read });
  return answer !== undefined && answer.length >= answerBytes && answer.readUInt16BE(2) === 0 ? answer : undefined;
}
