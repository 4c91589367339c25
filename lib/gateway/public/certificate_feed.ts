import { resolve } from "node:path";
import { answerWithin, isLocalName, MS, repeatAligned, SECOND, toCellError, wildcardOf } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import type { CertificateSet, PublicGateway } from "../../service/agent_api/mod.ts";
import type { Gateway } from "../context/mod.ts";
import type { ServedCertificate } from "../port/mod.ts";

const POLL_MS = 1 * SECOND;
const LOAD_MS_MAX = 5 * SECOND;
/**
 * The minimum interval between the gateway's polls of the agent for certificates. Any client can trigger a poll by
 * requesting an unknown ACME challenge.
 */
const POLL_MS_MIN = 50 * MS;
/** How long a request for an unknown challenge waits for the agent. */
const CHALLENGE_WAIT_MS = 3 * SECOND;

/** The certificates and challenges that the agent has for this gateway. While no agent answers, the last ones stay. */
export class CertificateFeed {
  /** Called with each new list. Once it resolves, the list is reported to the agent as loaded. */
  onChange: (certificates: readonly ServedCertificate[]) => Promise<void> = () => Promise.resolve();
  #set: CertificateSet = { version: "", certificates: [], challenges: [] };
  #hosts: ReadonlySet<string> = new Set();
  #failure = "";
  #answeredAtMs = -Infinity;
  #running: Promise<void> = Promise.resolve();
  #next: Promise<void> | undefined;

  constructor(private readonly gateway: Pick<Gateway, "view" | "settings" | "listeners" | "stopping" | "log">) {}

  get certificates(): readonly ServedCertificate[] {
    return this.#set.certificates;
  }

  /**
   * Waits up to `LOAD_MS_MAX` for the first certificates. Without them, a new gateway would fail the old one's clients.
   */
  async load(): Promise<void> {
    const untilMs = performance.now() + LOAD_MS_MAX;
    do await this.poll(); while (this.#set.version === "" && performance.now() < untilMs);
  }

  /** Resolves after the next poll, and goes on polling until the gateway stops. */
  follow(): Promise<void> {
    repeatAligned(POLL_MS, this.gateway.stopping, () => void this.poll());
    return this.poll();
  }

  /** Resolves after a poll that has begun after this call. */
  poll(): Promise<void> {
    if (this.#next !== undefined) return this.#next;
    return this.#running = this.#next = this.#running.then(async () => {
      const waitMs = this.#answeredAtMs + POLL_MS_MIN - performance.now();
      if (waitMs > 0) await Bun.sleep(waitMs);
      this.#next = undefined;
      await this.#ask();
      this.#answeredAtMs = performance.now();
    });
  }

  /** Whether a host is served over plain HTTP: no authority certifies it, and it has no certificate of the user's. */
  isPlain(host: string): boolean {
    return isLocalName(host) && this.#set.version !== "" && !this.#hosts.has(host) &&
      !this.#hosts.has(wildcardOf(host));
  }

  /** The answer to an HTTP-01 challenge; undefined if no order has this token. */
  async challengeAnswer(token: string): Promise<string | undefined> {
    const find = (): string | undefined => this.#set.challenges.find((answer) => answer.startsWith(`${token}.`));
    if (find() === undefined) await answerWithin(this.poll(), CHALLENGE_WAIT_MS);
    return find();
  }

  async #ask(): Promise<void> {
    const { view, stopping, log } = this.gateway;
    if (stopping.aborted) return;
    try {
      const changed = await view.agent?.pollCertificates(this.#settings(), this.#set.version);
      this.#failure = "";
      if (!changed) return;
      this.#set = { ...this.#set, challenges: changed.challenges };
      if (!Bun.deepEquals(changed.certificates, this.certificates)) await this.onChange(changed.certificates);
      this.#set = changed;
      this.#hosts = new Set(changed.certificates.map(({ host }) => host));
    } catch (error) {
      const { code, message } = toCellError(error);
      // Log neither the errors that a restart of the agent causes, nor the same error twice in a row.
      if (code === "UNAVAILABLE" || code === "CANCELLED" || message === this.#failure) return;
      log(`warn: loading the certificates: ${this.#failure = message}`);
    }
  }

  #settings(): PublicGateway {
    const { listeners, settings: { acmeUrl, acmeEmail = null, acmeCa } } = this.gateway;
    return {
      httpPort: listeners.addressOf("public_http")?.port ?? null,
      httpsPort: listeners.addressOf("public_https")?.port ?? null,
      acmeUrl,
      acmeEmail,
      acmeCa: acmeCa === undefined ? null : resolve(home(), acmeCa),
    };
  }
}
