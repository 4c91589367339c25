import { jsonText, MIB, toCellError } from "../../base/mod.ts";
import { errorBody, HTTP_STATUS } from "../http_mapping/mod.ts";
import { ClientSocket } from "../websocket/mod.ts";
import type { StreamingCall } from "./call_steps.ts";

/** The maximum size of a message. Parsing takes many times its length in memory. */
const MESSAGE_BYTES_MAX = 1 * MIB;
/** The weight of one WebSocket call against the gateway's limits on open streams. */
export const STREAMS_PER_SOCKET = 4;
const NORMAL_CLOSURE = 1000;
/** The base of the WebSocket close code for a failed call. The error's HTTP status is added to it. */
const FAILURE_CLOSURE = 4000;

/**
 * A WebSocket that carries one call. Each message is one JSON value; an empty message ends the client's stream. `begin` starts
 * the call with the client's messages, and with a signal that aborts when the client leaves.
 */
export function webSocketCall(
  takesStream: boolean,
  begin: (messages: AsyncIterable<string>, left: AbortSignal) => StreamingCall,
): ClientSocket {
  return new ClientSocket(async (socket) => {
    if (!takesStream) socket.ignoreMessages();
    try {
      const call = begin(textsOf(socket), socket.closed);
      for (let json; (json = await call.next()) !== undefined;) await socket.send(json);
      socket.close(NORMAL_CLOSURE, "");
    } catch (thrown) {
      const error = toCellError(thrown);
      void socket.send(jsonText({ error: errorBody(error) }));
      socket.close(FAILURE_CLOSURE + HTTP_STATUS[error.code], error.code);
    }
  }, MESSAGE_BYTES_MAX);
}

async function* textsOf(socket: ClientSocket): AsyncGenerator<string, void, void> {
  for await (const message of socket.messages()) {
    const text = String(message);
    if (text === "") return socket.ignoreMessages();
    yield text;
  }
  // Throw if the client disconnected without ending its stream, so that the method does not treat partial input as
  // complete.
  socket.closed.throwIfAborted();
}
