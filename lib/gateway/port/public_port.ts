import { answerWithin, SECOND } from "../../base/mod.ts";
import type { ListenAddress } from "../../host/home/mod.ts";
import type { ClientSocket } from "../websocket/mod.ts";

const DRAIN_MS_MAX = 8 * SECOND;

/** A certificate and its key in PEM. `host` may begin with "*.". */
export interface ServedCertificate {
  readonly host: string;
  readonly chain: string;
  readonly key: string;
}

/** The options of `Bun.serve` that answer requests. */
export interface PortHandlers {
  fetch(request: Request, server: Bun.Server<ClientSocket>): Response | Promise<Response | undefined>;
  error(error: unknown): Response;
  readonly websocket: Bun.WebSocketHandler<ClientSocket>;
  readonly idleTimeout: number;
}

/** An HTTP server, with TLS if it has a list of certificates. */
export class PublicPort {
  readonly port: number;
  #server: Bun.Server<ClientSocket>;

  private constructor(
    private readonly address: ListenAddress,
    private readonly handlers: PortHandlers,
    certificates?: readonly ServedCertificate[],
  ) {
    this.#server = this.#serve(address.port, certificates);
    this.port = this.#server.port!;
  }

  static async open(
    address: ListenAddress,
    handlers: PortHandlers,
    certificates?: readonly ServedCertificate[],
  ): Promise<PublicPort> {
    return await new PublicPort(address, handlers, certificates);
  }

  /** Resolves when new connections get these certificates. */
  setCertificates(certificates: readonly ServedCertificate[]): Promise<void> {
    void this.#server.stop();
    this.#server = this.#serve(this.port, certificates);
    return Promise.resolve();
  }

  close(): Promise<void> {
    return answerWithin(this.#server.stop(), DRAIN_MS_MAX, () => void this.#server.stop(true));
  }

  #serve(port: number, certificates: readonly ServedCertificate[] | undefined): Bun.Server<ClientSocket> {
    const named = certificates?.map(({ host, chain, key }) => ({ serverName: host, cert: chain, key }));
    return Bun.serve({
      ...this.handlers,
      hostname: this.address.host,
      port,
      development: false,
      reusePort: false,
      maxRequestBodySize: Number.MAX_SAFE_INTEGER,
      ...named && { tls: [{ serverName: "invalid" }, ...named], http2: true },
    });
  }
}
