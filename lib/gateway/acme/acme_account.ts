import { setTimeout as sleep } from "node:timers/promises";
import { backoffMs, MS, SECOND } from "../../base/mod.ts";
import { AcmeError } from "./acme_error.ts";
import type { AcmeResponse, AcmeTransport } from "./acme_transport.ts";
import { base64Url, ES256, importKey } from "./keys.ts";

/** The maximum attempts after a rejected nonce. The rejection carries a fresh nonce, so the retry is immediate. */
const NONCE_ATTEMPTS_MAX = 20;
/** The maximum number of retries after a transient refusal. The next two constants bound the pauses. */
const PAUSES_MAX = 5;
const PAUSE_MS_MIN = 200 * MS;
const PAUSE_MS_MAX = 10 * SECOND;

/** The URLs of an authority (RFC 8555, 7.1.1). */
export type Directory = Partial<Record<"newNonce" | "newAccount" | "newOrder" | "renewalInfo", string>>;

/** An account at an authority. It signs requests. */
export class AcmeAccount {
  /** The account's URL; undefined until the key is registered. */
  #url: string | undefined;

  private constructor(
    private readonly transport: AcmeTransport,
    private readonly directory: Directory,
    private readonly key: Awaited<ReturnType<typeof importKey>>,
  ) {}

  /**
   * Finds the ACME account of a key, or registers a new account. One request does both, so this also works if the
   * certificate authority has lost the account.
   */
  static async open(
    transport: AcmeTransport,
    directory: Directory,
    key: string,
    email: string | null,
  ): Promise<AcmeAccount> {
    const account = new AcmeAccount(transport, directory, await importKey(key));
    const wanted = email === null ? {} : { contact: [`mailto:${email}`] };
    const { location, json } = await account.post<typeof wanted>(directory.newAccount, {
      termsOfServiceAgreed: true,
      ...wanted,
    });
    if (location === undefined) throw new Error("its answer lacks the account's URL");
    account.#url = location;
    if (wanted.contact && !Bun.deepEquals(json.contact, wanted.contact)) {
      // Update the contact address, and ignore a failure, since no order depends on it. Let's Encrypt stores no
      // contact, so there this runs before every order.
      await account.post(location, wanted).catch(() => {});
    }
    return account;
  }

  /** The answer to the challenge with this token (RFC 8555, 8.1). */
  keyAuthorization(token: string): string {
    return `${token}.${Bun.SHA256.hash(JSON.stringify(this.key.jwk), "base64url")}`;
  }

  /** Sends a signed request; without a payload, a POST-as-GET. Throws like `AcmeTransport.request`. */
  async post<Json>(url: unknown, payload?: object): Promise<AcmeResponse<Json>> {
    const { transport } = this;
    for (let attempt = 1, pauses = 0;; attempt++) {
      if (transport.nonces.length === 0) await transport.request("HEAD", this.directory.newNonce);
      try {
        return await transport.request("POST", url, await this.#sign(url, transport.nonces.pop(), payload));
      } catch (error) {
        if (!(error instanceof AcmeError) || attempt === NONCE_ATTEMPTS_MAX) throw error;
        if (error.type === "badNonce") continue;
        const pauseMs = Math.max(error.retryAfterMs ?? 0, backoffMs(++pauses, PAUSE_MS_MIN, PAUSE_MS_MAX));
        if (!mayPassSoon(error) || pauses > PAUSES_MAX || pauseMs > PAUSE_MS_MAX) throw error;
        await sleep(pauseMs, undefined, { signal: transport.signal });
      }
    }
  }

  async #sign(url: unknown, nonce: string | undefined, content: object | undefined): Promise<string> {
    const signer = this.#url === undefined ? { jwk: this.key.jwk } : { kid: this.#url };
    const header = base64Url(JSON.stringify({ alg: "ES256", nonce, url, ...signer }));
    const payload = content === undefined ? "" : base64Url(JSON.stringify(content));
    const signature = await crypto.subtle.sign(ES256, this.key.privateKey, Buffer.from(`${header}.${payload}`));
    return JSON.stringify({ protected: header, payload, signature: base64Url(signature) });
  }
}

/**
 * Whether a refusal may be transient. Let's Encrypt's read replicas may lack a new account, order or certificate, and
 * it sheds load for seconds.
 */
function mayPassSoon({ status, type, isTemporary, retryAfterMs }: AcmeError): boolean {
  return status === 404 || type === "accountDoesNotExist" || (isTemporary && retryAfterMs !== undefined);
}
