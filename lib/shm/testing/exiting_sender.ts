/** A process that sends a burst of frames through shared memory and ends in the same turn. Arguments: SOCKET FRAMES ENDING. */
import { beginFrame, endFrame, Kind } from "../../net/wire/mod.ts";
import { dialLocal } from "../link/local_transport.ts";

const [socket = "", frames, ending] = process.argv.slice(2);
const link = await dialLocal(socket, { transport: "shm", secret: () => new Uint8Array(32) });

function sendBurst(): void {
  for (let callId = 1; callId <= Number(frames); callId++) {
    endFrame(link.writer, beginFrame(link.writer, Kind.item, 0, 0, callId, 0, 0));
    link.commit();
  }
}

setImmediate(() => {
  if (ending === "a listener of exit") process.on("exit", sendBurst);
  else sendBurst();
  if (ending === "an uncaught error") throw new Error("on purpose");
  if (ending === "an exit after an uncaught error") {
    process.on("uncaughtException", () => process.exit(1));
    throw new Error("on purpose");
  }
  process.exit(0);
});
