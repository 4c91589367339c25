/**
 * The runtime's HTTP server hides the body of a GET, and hands out no connection for an upgrade. A relay in front of it, in the
 * same process, gets both past it: it marks the request with a header, and the server's handler calls `relayedParts`.
 */
import type { Socket } from "node:net";
import { asksForTunnel } from "../proxy_protocol/mod.ts";
import { headerIn } from "./http_exchanges.ts";

/** The name is random, because a client that is a proxy passes on the headers of strangers. */
const MARK = `cell-${crypto.randomUUID()}`;
const GET_MARK = `${MARK}-get`;
const GET_LINE = /^([\r\n]*)GET /;

/** The connection of a client after an upgrade. `input` begins with the first byte after the request. */
export interface RawClient {
  readonly socket: Socket;
  readonly input: AsyncIterableIterator<Uint8Array>;
}

/** A client whose bytes after its request wait unread. Unless it was taken, HTTP goes on after the response. */
export interface HeldClient extends Disposable {
  /** Takes the connection from the server, which sees its client hang up. Throws if that is too late. */
  take(): RawClient;
}

const offers = new Map<string, HeldClient>();
let lastId = 0;

/** Offers a client to the handler of its request. */
export class ClientOffer {
  readonly #id = String(++lastId);

  constructor(take: () => RawClient) {
    offers.set(this.#id, { take, [Symbol.dispose]() {} });
  }

  /** Returns the text of a head with the header that leads to this offer. */
  mark(head: string): string {
    return withHeader(head, MARK, this.#id);
  }

  withdraw(): void {
    offers.delete(this.#id);
  }
}

/** Whether the text of a head asks for a tunnel. */
export function isUpgrade(head: string): boolean {
  return asksForTunnel(headerIn(head, "upgrade"), headerIn(head, "connection"));
}

/** Whether the text of a head is that of a GET with a body. */
export function hasGetBody(head: string): boolean {
  return GET_LINE.test(head) &&
    (Number(headerIn(head, "content-length")) > 0 || headerIn(head, "transfer-encoding") !== "");
}

/** Disguises the head of a GET as that of a POST, whose body the server delivers. */
export function withGetAsPost(head: string): string {
  return withHeader(head.replace(GET_LINE, "$1POST "), GET_MARK, "1");
}

/** Removes the relay's marks from a request. Returns the client's method, and the client if it asks for an upgrade. */
export function relayedParts({ method, headers }: Request): { method: string; client: HeldClient | undefined } {
  const parts = { method: headers.has(GET_MARK) ? "GET" : method, client: offers.get(headers.get(MARK) ?? "") };
  headers.delete(GET_MARK);
  headers.delete(MARK);
  return parts;
}

function withHeader(head: string, name: string, value: string): string {
  return `${head.slice(0, -"\r\n".length)}${name}: ${value}\r\n\r\n`;
}
