import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type ClientHttp2Session, type ClientHttp2Stream, connect, type OutgoingHttpHeaders } from "node:http2";
import { join } from "node:path";
import { type ClusterNode, until } from "../../harness/mod.ts";
import { TestGateway } from "../test_gateway.ts";
import { makeCertificate, PUBLIC_OPTIONS, publicPortIn } from "./public_setup.ts";

/** The host of the service `shop` that has a certificate. */
export const HOST = "shop.example.com";

/** A whole response. */
export interface Answer {
  readonly status: number;
  readonly headers: Record<string, string | string[]>;
  readonly body: Buffer;
}

/** Deploys `site_program.mjs` as the service `shop`, at `HOST` and at shop.internal. */
export async function deployShop(node: ClusterNode): Promise<void> {
  node.write("shop/app.mjs", readFileSync(join(import.meta.dir, "site_program.mjs"), "utf8"));
  node.write(
    "shop/cell.toml",
    `[cell]\ncommand = ["node", "app.mjs"]\n[cell.http]\nhosts = ["${HOST}", "shop.internal"]`,
  );
  await node.ok(["deploy", "shop"]);
}

/** A gateway with public listeners on loopback, and a certificate for `HOST`. It ends with its node. */
export class PublicGateway {
  private constructor(
    readonly own: TestGateway,
    readonly httpPort: number,
    readonly httpsPort: number,
    readonly ca: string,
  ) {}

  static async start(node: ClusterNode, args: string[] = []): Promise<PublicGateway> {
    const { chain, key } = makeCertificate(node.home, HOST);
    const own = await TestGateway.start(node, [...PUBLIC_OPTIONS, ...args]);
    await node.ok(["domains", "cert", HOST, chain, key]);
    const log = own.running.stdout + own.running.stderr;
    const gateway = new PublicGateway(
      own,
      publicPortIn(log, "http"),
      publicPortIn(log, "https"),
      readFileSync(chain, "utf8"),
    );
    await until(() => gateway.get("/state").catch(() => undefined), "the certificate");
    return gateway;
  }

  /** A new HTTP/2 connection. */
  connect(): Http2Client {
    return new Http2Client(connect(`https://127.0.0.1:${this.httpsPort}`, { ca: this.ca, servername: HOST }));
  }

  /** One request on a new HTTP/2 connection. */
  async get(path: string, headers: OutgoingHttpHeaders = {}, body?: string | Buffer): Promise<Answer> {
    using client = this.connect();
    return await answerOf(client.open(path, headers).end(body));
  }

  /** One request at the listener without TLS. */
  plain(host: string, path: string, headers: Record<string, string> = {}): Promise<Response> {
    return fetch(`http://127.0.0.1:${this.httpPort}${path}`, { headers: { host, ...headers }, redirect: "manual" });
  }

  /** The responses that the program holds open, and the bytes that it has sent at /endless. */
  async state(): Promise<{ held: number; sentBytes: number }> {
    return JSON.parse(String((await this.get("/state")).body));
  }

  async untilHeld(count: number): Promise<void> {
    await until(async () => (await this.state()).held === count, `${count} open responses in the program`);
  }
}

/** An HTTP/2 connection whose errors show only in its requests. */
export class Http2Client implements Disposable {
  constructor(private readonly session: ClientHttp2Session) {
    session.on("error", () => {});
  }

  open(path: string, headers: OutgoingHttpHeaders = {}): ClientHttp2Stream {
    return this.session.request({ ":authority": HOST, ":path": path, ...headers }).on("error", () => {});
  }

  [Symbol.dispose](): void {
    this.session.destroy();
  }
}

/** Reads a response to its end. */
export async function answerOf(stream: ClientHttp2Stream): Promise<Answer> {
  const [[headers], chunks] = await Promise.all([once(stream, "response"), Array.fromAsync(stream)]);
  return { status: headers[":status"], headers, body: Buffer.concat(chunks) };
}
