import { connect, type Socket } from "node:net";
import { until } from "../harness/mod.ts";

/** A connection to a listener on loopback, for requests that `fetch` would not send. */
export class RawHttp implements Disposable {
  received = "";
  isClosed = false;
  readonly socket: Socket;

  constructor(port: number, text: string) {
    this.socket = connect(port, "127.0.0.1");
    this.socket.on("data", (bytes) => this.received += bytes).on("error", () => {});
    this.socket.on("close", () => this.isClosed = true).write(text);
  }

  /** Waits until the answer has this text. */
  async has(text: string): Promise<void> {
    await until(() => this.received.includes(text), () => `${JSON.stringify(text)} in ${this.received.slice(0, 500)}`);
  }

  [Symbol.dispose](): void {
    this.socket.destroy();
  }
}

/** A WebSocket with the messages that it has received. */
export class TestSocket {
  readonly messages: unknown[] = [];
  readonly opened: Promise<unknown>;
  /** Resolves to the code. */
  readonly closed: Promise<number>;
  readonly socket: WebSocket;

  constructor(url: string, headers: Record<string, string> = {}) {
    const socket = this.socket = new WebSocket(url.replace("http", "ws"), { headers });
    socket.onmessage = ({ data }) => this.messages.push(JSON.parse(data));
    this.opened = new Promise((resolve) => socket.onopen = resolve);
    this.closed = new Promise((resolve) => socket.onclose = ({ code }) => resolve(code));
  }

  /** Sends these messages and waits for the end. */
  async exchange(...texts: string[]): Promise<{ messages: unknown[]; code: number }> {
    await this.opened;
    for (const text of texts) this.socket.send(text);
    return { code: await this.closed, messages: this.messages };
  }
}
