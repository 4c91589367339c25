import { headerOf, toCellError } from "../../base/mod.ts";
import { type RequestHead, type SocketMessage, upgradeMethodOf } from "../proxy_protocol/mod.ts";
import type { Connection } from "./connection.ts";
import { Exchange, type ExchangeOwner } from "./exchange.ts";
import { NO_BYTES, PART_BYTES_MAX, type Reply } from "./reply.ts";
import { checkedHead } from "./request.ts";

/**
 * Asks a program to switch protocols. `head` is from `asUpgrade`, and the first message is the request's body. A refusal
 * is passed to `reply` unchanged; after status 101, bytes pass both ways. Never throws.
 */
export async function openUpgrade(
  owner: ExchangeOwner,
  head: RequestHead,
  messages: AsyncIterable<SocketMessage>,
  reply: Reply,
): Promise<void> {
  try {
    const input = messages[Symbol.asyncIterator]();
    const body: Uint8Array = (await input.next()).value?.bytes ?? NO_BYTES;
    if (reply.isOver) return;
    const checked = checkedHead({ ...head, method: upgradeMethodOf(head)! }, body.length);
    const asked = headerOf(head.headers, "upgrade") ?? "";
    const headers = [...checked.headers, "connection", "Upgrade", "upgrade", asked];
    new Exchange(owner, { ...checked, headers }, body, reply, (response, connection, rest, protocol = asked) => {
      reply.send(101, [...response.headers, "upgrade", protocol]);
      passToCaller(connection, rest, reply);
      // No byte passes before the 101, since a program that refuses would read it as a request that no guard has seen.
      passToProgram(input, connection).catch(() => connection.close());
    }).start();
  } catch (error) {
    reply.end(toCellError(error));
  }
}

function passToCaller(connection: Connection, first: Buffer, reply: Reply): void {
  const onData = (bytes: Buffer): void => {
    for (let at = 0; at < bytes.length; at += PART_BYTES_MAX) {
      reply.sendMessage({ kind: "binary", bytes: bytes.subarray(at, at + PART_BYTES_MAX) });
    }
    if (reply.isFull) connection.setPaused(true);
  };
  connection.user = { onData, onClose: () => reply.end() };
  reply.onCancel = () => connection.close();
  reply.onDrain = () => connection.setPaused(false);
  onData(first);
}

async function passToProgram(input: AsyncIterator<SocketMessage>, connection: Connection): Promise<void> {
  for (let next; !(next = await input.next()).done;) {
    connection.write(next.value.bytes);
    await connection.flushed();
  }
  connection.halfClose();
}
