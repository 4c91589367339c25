import type { Random } from "../../../base/sim/mod.ts";
import type { Binary } from "../binary_string.ts";

/** Pieces that change the structure of a packet, or the type of a field. */
const PIECES = ["d", "l", "e", "i", "i-1e", "i99999999999999999e", "0:", "le", "de", "999999:", "1:v", "4:want", "\0"];

/** A packet with a few bytes changed, put in, doubled or cut out. */
export function mutatePacket(packet: Binary, chance: Random): Binary {
  for (let changes = chance.integer(1, 3); changes > 0; changes--) {
    const at = chance.integer(0, packet.length);
    const head = packet.slice(0, at);
    const tail = packet.slice(at);
    // The length of the string that begins here, if one does, so that it can be replaced whole.
    const [prefix = "", digits = "0"] = /^(\d+):/.exec(tail) ?? [];
    packet = chance.pick([
      () => head + String.fromCharCode(chance.integer(0, 255)) + tail.slice(1),
      () => head + chance.pick(PIECES) + tail,
      () => head + chance.pick(PIECES) + tail.slice(prefix.length + Number(digits)),
      () => head + tail.slice(chance.integer(1, 30)),
      () => head + tail.slice(0, chance.integer(1, 60)) + tail,
    ])();
  }
  return packet;
}
