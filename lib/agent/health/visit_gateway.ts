import { once } from "node:events";
import { fstatSync, rmSync, writeFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { CellError, KIB, SECOND } from "../../base/mod.ts";
import type { SiteAnswer } from "../../service/agent_api/mod.ts";
import { DEPLOY_USER_AGENT } from "../../service/proxy_protocol/mod.ts";
import { descriptorOf } from "../../host/sys/mod.ts";
import { visitMarkFile } from "../../host/home/mod.ts";

/** A deploy waits this long for a site's first response. */
const ANSWER_MS_MAX = 5 * SECOND;
const HEAD_BYTES_MAX = 64 * KIB;
const LOCATION_LENGTH_MAX = 200;

/** A request to a listener on this machine. */
export interface GatewayRequest {
  /** The IP address and the port of the listener. */
  readonly address: string;
  readonly port: number;
  readonly isSecure: boolean;
  readonly host: string;
  readonly path: string;
  /** A token of the gateway. */
  readonly token?: string | undefined;
}

/**
 * Sends a GET request, and reads only the head of the response. It avoids `fetch`, which would send the request to a
 * proxy that the environment names. Throws DEADLINE_EXCEEDED, UNAVAILABLE, or the socket's error.
 */
export async function visitGateway(request: GatewayRequest): Promise<SiteAnswer> {
  const { address, port, isSecure, host, path, token } = request;
  // The peer is this node's own gateway, and `cell domains` judges its certificates.
  const socket: Socket = isSecure
    ? connectTls({ host: address, port, servername: host, rejectUnauthorized: false })
    : connect({ host: address, port });
  const authority = port === (isSecure ? 443 : 80) ? host : `${host}:${port}`;
  const headers = [`Host: ${authority}`, `User-Agent: ${DEPLOY_USER_AGENT}`, "Accept: */*", "Connection: close"];
  if (token !== undefined) headers.push(`Authorization: Bearer ${token}`);
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const late = new CellError("DEADLINE_EXCEEDED", `no answer within ${ANSWER_MS_MAX / SECOND} s`);
  const timer = setTimeout(() => reject(late), ANSWER_MS_MAX);
  let received = "";
  socket.on("error", reject);
  socket.on("close", () => resolve(received));
  socket.on("data", (bytes: Buffer) => {
    received += bytes.toString("latin1");
    if (received.includes("\r\n\r\n") || received.length > HEAD_BYTES_MAX) resolve(received);
  });
  using marks = new DisposableStack();
  try {
    // The private listener refuses a socket of the agent, which a sandboxed service could have passed to it.
    if (!isSecure) await Promise.race([once(socket, "connect"), promise]);
    if (!isSecure && !socket.destroyed) {
      const mark = visitMarkFile(fstatSync(descriptorOf(socket)).ino);
      writeFileSync(mark, "");
      marks.defer(() => rmSync(mark, { force: true }));
    }
    socket.write(`GET ${path} HTTP/1.1\r\n${headers.join("\r\n")}\r\n\r\n`);
    return answerIn((await promise).split("\r\n\r\n")[0]!);
  } finally {
    clearTimeout(timer);
    socket.destroy();
  }
}

function answerIn(head: string): SiteAnswer {
  const status = /^HTTP\/1\.[01] (\d{3})/.exec(head)?.[1];
  if (status === undefined) throw new CellError("UNAVAILABLE", "the gateway closed the connection without an answer");
  const location = /^location: *(.*)$/im.exec(head)?.[1]?.slice(0, LOCATION_LENGTH_MAX);
  return { status: Number(status), ...location && { location } };
}
