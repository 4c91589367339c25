import "reflect-metadata";
import * as x509 from "@peculiar/x509";
import { DAY } from "../../../lib/base/mod.ts";
import { ES256, importKey } from "../../../lib/gateway/acme/keys.ts";
import { issue } from "../../../lib/gateway/certificates/testing/test_issuer.ts";
import type { CertificatePem } from "../../../lib/service/agent_api/mod.ts";
import { type IssuedCertificate, OwnAuthority } from "../../https/fixtures/own_authority.ts";

/** An ACME authority on loopback that grants every order without a challenge. Unlike pebble, it needs neither Go nor root. */
export class TrustingAuthority implements AsyncDisposable {
  /** The host of each order, oldest first. */
  readonly orders: string[] = [];
  /** The public keys of the accounts that have signed in, as JSON. */
  readonly accounts: Set<string> = new Set();
  readonly #chains = new Map<string, string>();
  readonly #server: Bun.Server<undefined>;

  /** `serverRoot` is the content of `acme_ca`, and `issuer` signs the ordered certificates. */
  private constructor(readonly serverRoot: string, readonly issuer: CertificatePem, tls: IssuedCertificate) {
    this.#server = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      tls,
      fetch: async (request) => {
        const response = await this.#answer(request);
        response.headers.set("replay-nonce", crypto.randomUUID());
        return response;
      },
    });
  }

  static async start(): Promise<TrustingAuthority> {
    const own = await OwnAuthority.create();
    return new TrustingAuthority(own.root, await issue("issuer.example.com"), await own.issue("127.0.0.1"));
  }

  /** The value for `acme_url`. */
  get url(): string {
    return this.#at("directory");
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server.stop(true);
  }

  async #answer(request: Request): Promise<Response> {
    const [, step, host = ""] = new URL(request.url).pathname.split("/");
    if (request.method !== "POST") {
      return Response.json({ newNonce: this.#at("nonce"), newAccount: this.#at("account"), newOrder: this.#at("new") });
    }
    const signed = await request.json() as Record<string, string>;
    const [header, payload] = ["protected", "payload"]
      .map((part) => JSON.parse(Buffer.from(signed[part]!, "base64url").toString() || "{}"));
    switch (step) {
      case "account":
        this.accounts.add(JSON.stringify(header.jwk));
        return this.#created("me");
      case "new":
        this.orders.push(payload.identifiers[0].value);
        return this.#created(`order/${this.orders.at(-1)}`);
      case "order":
        return Response.json({ status: "ready", finalize: this.#at(`finalize/${host}`) });
      case "finalize":
        this.#chains.set(host, await this.#sign(host, payload.csr));
        return Response.json({ status: "valid", certificate: this.#at(`chain/${host}`) });
      default:
        return new Response(this.#chains.get(host));
    }
  }

  async #sign(host: string, signingRequest: string): Promise<string> {
    const certificate = await x509.X509CertificateGenerator.create({
      subject: `CN=${host}`,
      issuer: new x509.X509Certificate(this.issuer.chain).subject,
      notAfter: new Date(Date.now() + 90 * DAY),
      publicKey: new x509.Pkcs10CertificateRequest(Buffer.from(signingRequest, "base64url")).publicKey,
      signingKey: (await importKey(this.issuer.key)).privateKey,
      signingAlgorithm: ES256,
      extensions: [new x509.SubjectAlternativeNameExtension([{ type: "dns", value: host }])],
    });
    return `${certificate.toString("pem")}\n`;
  }

  #created(path: string): Response {
    return Response.json({}, { status: 201, headers: { location: this.#at(path) } });
  }

  #at(path: string): string {
    return new URL(path, this.#server.url).href;
  }
}
