import { setTimeout as sleep } from "node:timers/promises";
import { backoffMs, decodeText, MIB, MINUTE, MS, SECOND } from "../../base/mod.ts";
import type { PublicGateway } from "../../service/agent_api/mod.ts";
import { AcmeAccount, type Directory } from "./acme_account.ts";
import { AcmeError } from "./acme_error.ts";
import { type AcmeResponse, AcmeTransport } from "./acme_transport.ts";
import { renewalId, signingRequest } from "./keys.ts";

/** The pauses between two polls of an order, unless the authority names one. */
const POLL_MS_MIN = 200 * MS;
const POLL_MS_MAX = 5 * SECOND;
/** The maximum time for polling an order. The order can be resumed later. */
const POLLING_MS_MAX = 2 * MINUTE;
const ROOTS_BYTES_MAX = 1 * MIB;
const TOKEN = /^[\w-]{1,256}$/;

/** An order that the authority has accepted, and the private key of its certificate. */
export interface PendingOrder {
  readonly url: string;
  readonly key: string;
  /** Whether the DNS challenge proves the name, instead of the HTTP challenge. */
  readonly isByDns?: boolean;
}

/** When the authority wants a certificate renewed, and when to ask again. */
export interface RenewalInfo {
  readonly startMs: number;
  readonly endMs: number;
  readonly retryAfterMs: number | undefined;
}

/** The orders of one account. */
export interface Orders {
  /** Returns the URL of a new order. `replaces` is the chain that it renews. */
  create(host: string, replaces: string | undefined): Promise<string>;
  /**
   * Completes an order from any step, and returns its chain in PEM. The authority validates a challenge after `publish`
   * has resolved.
   */
  complete(host: string, order: PendingOrder, publish: (keyAuthorization: string) => Promise<void>): Promise<string>;
}

/** A certificate authority. The methods throw AcmeError for a refusal, and any other error if no usable answer came. */
export interface CertificateAuthority {
  /** The authority's time; undefined before its first answer. */
  readonly nowMs: number | undefined;
  /** Returns the authority's renewal window for a chain; undefined if it offers none. */
  renewalInfo(chain: string): Promise<RenewalInfo | undefined>;
  signIn(accountKey: string): Promise<Orders>;
}

type OrderJson = { status: string; authorizations: string[]; finalize: string; certificate: string; error: unknown };
type AuthorizationJson = {
  status: string;
  challenges: Partial<Record<"type" | "status" | "url" | "token" | "error", unknown>>[];
};

/** An authority that speaks ACME. */
export class AcmeClient implements CertificateAuthority {
  readonly #transport: AcmeTransport;

  constructor(private readonly settings: Pick<PublicGateway, "acmeUrl" | "acmeEmail" | "acmeCa">, signal: AbortSignal) {
    this.#transport = new AcmeTransport(signal);
  }

  get nowMs(): number | undefined {
    return this.#transport.nowMs;
  }

  async renewalInfo(chain: string): Promise<RenewalInfo | undefined> {
    const base = (await this.#directory()).renewalInfo;
    if (typeof base !== "string") return undefined;
    const id = base && await renewalId(chain);
    if (!id) return undefined;
    const url = `${base.replace(/\/$/, "")}/${id}`;
    const { json, retryAfterMs } = await this.#transport.request<{ suggestedWindow: { start: string; end: string } }>(
      "GET",
      url,
    );
    const startMs = timeMsOf(json.suggestedWindow?.start);
    const endMs = timeMsOf(json.suggestedWindow?.end);
    return startMs < endMs ? { startMs, endMs, retryAfterMs } : undefined;
  }

  async signIn(accountKey: string): Promise<Orders> {
    const directory = await this.#directory();
    const account = await AcmeAccount.open(this.#transport, directory, accountKey, this.settings.acmeEmail);
    return new AcmeOrders(account, directory, this.#transport.signal);
  }

  /** Fetches the directory and reloads the roots. Neither is cached, because weeks pass between two uses. */
  async #directory(): Promise<Directory> {
    const { acmeUrl, acmeCa } = this.settings;
    if (acmeCa !== null) this.#transport.roots = await readRoots(acmeCa);
    const { json } = await this.#transport.request<Directory>("GET", acmeUrl);
    if (typeof json.newOrder !== "string") throw new Error("its answer is no ACME directory");
    return json;
  }
}

class AcmeOrders implements Orders {
  constructor(
    private readonly account: AcmeAccount,
    private readonly directory: Directory,
    private readonly signal: AbortSignal,
  ) {}

  async create(host: string, chain: string | undefined): Promise<string> {
    const replaces = this.directory.renewalInfo && chain ? await renewalId(chain) : undefined;
    try {
      const { location } = await this.account.post(this.directory.newOrder, {
        identifiers: [{ type: "dns", value: host }],
        replaces,
      });
      if (location === undefined) throw new Error("its answer lacks the order's URL");
      return location;
    } catch (error) {
      // Retry without `replaces`. The authority refuses it if another account ordered the old certificate, or if a lost
      // order already replaces it. Some authorities then answer 500.
      const mayDropReplaces = error instanceof AcmeError && (!error.isTemporary || error.status === 500);
      if (replaces === undefined || !mayDropReplaces) throw error;
      return await this.create(host, undefined);
    }
  }

  async complete(
    host: string,
    { url, key, isByDns }: PendingOrder,
    publish: (keyAuthorization: string) => Promise<void>,
  ): Promise<string> {
    let order = await this.account.post<OrderJson>(url);
    if (order.json.status === "pending" || order.json.status === "invalid") {
      // An order for one name has one authorization.
      await this.#authorize(order.json.authorizations?.[0], isByDns ? "dns-01" : "http-01", publish);
      order = await this.#pollWhile(["pending"], url, await this.account.post<OrderJson>(url));
    }
    if (order.json.status === "ready") {
      order = await this.account.post(order.json.finalize, { csr: await signingRequest(host, key) });
    }
    const { json } = await this.#pollWhile(["ready", "processing"], url, order);
    if (json.status !== "valid") throw new AcmeError(json.error, "invalid");
    return (await this.account.post(json.certificate)).text;
  }

  async #authorize(
    url: unknown,
    type: "http-01" | "dns-01",
    publish: (keyAuthorization: string) => Promise<void>,
  ): Promise<void> {
    const challengeOf = ({ json }: AcmeResponse<AuthorizationJson>) =>
      [json.challenges].flat().find((one) => one?.type === type);
    let authorization = await this.account.post<AuthorizationJson>(url);
    if (authorization.json.status === "pending") {
      const challenge = challengeOf(authorization);
      if (typeof challenge?.token !== "string" || !TOKEN.test(challenge.token)) {
        throw new AcmeError({ detail: `it offers no ${type.toUpperCase()} challenge` }, "invalid");
      }
      await publish(this.account.keyAuthorization(challenge.token));
      const { retryAfterMs } = challenge.status === "pending"
        ? await this.account.post(challenge.url, {})
        : authorization;
      authorization = await this.#pollWhile(["pending"], url, { ...authorization, retryAfterMs });
    }
    if (authorization.json.status !== "valid") throw new AcmeError(challengeOf(authorization)?.error, "invalid");
  }

  async #pollWhile<Json extends { status: string }>(
    states: readonly unknown[],
    url: unknown,
    first: AcmeResponse<Json>,
  ): Promise<AcmeResponse<Json>> {
    let response = first;
    for (let polls = 1, waitedMs = 0; states.includes(response.json.status); polls++) {
      const pauseMs = Math.max(response.retryAfterMs ?? 0, backoffMs(polls, POLL_MS_MIN, POLL_MS_MAX));
      if ((waitedMs += pauseMs) > POLLING_MS_MAX) {
        throw new AcmeError({ detail: `the order is still ${response.json.status}` }, 503, pauseMs);
      }
      await sleep(pauseMs, undefined, { signal: this.signal });
      response = await this.account.post(url);
    }
    return response;
  }
}

async function readRoots(path: string): Promise<string> {
  const bytes = await Bun.file(path).slice(0, ROOTS_BYTES_MAX).bytes().catch((error: Error) => {
    throw new Error(`acme_ca cannot be read: ${error.message}`);
  });
  const text = decodeText(bytes, path);
  if (!text.includes("-----BEGIN CERTIFICATE-----")) throw new Error(`acme_ca has no certificate in PEM: ${path}`);
  return text;
}

/** Parses a time in an answer of the authority; NaN if it is none. */
function timeMsOf(value: unknown): number {
  return typeof value === "string" ? Date.parse(value) : NaN;
}
