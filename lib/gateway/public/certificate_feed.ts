import { resolve } from "node:path";
import { holdsWithin, isLocalName, Notifier, SECOND, toCellError, wildcardOf } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import type { CertificateSet, PublicGateway } from "../../service/agent_api/mod.ts";
import type { Gateway } from "../context/mod.ts";
import type { ServedCertificate } from "../port/mod.ts";
import type { TcpPorts } from "./tcp_ports.ts";

const LOAD_MS_MAX = 5 * SECOND;
/** How long a request for an unknown challenge waits for the agent. */
export const CHALLENGE_WAIT_MS = 3 * SECOND;

/** The certificates and challenges that the agent has for this gateway. While no agent answers, the last ones stay. */
export class CertificateFeed {
  /** Called with each new list. Once it resolves, the list is reported to the agent as loaded. */
  onChange: (certificates: readonly ServedCertificate[]) => Promise<void> = () => Promise.resolve();
  #set: CertificateSet = { version: "", certificates: [], challenges: [] };
  #hosts: ReadonlySet<string> = new Set();
  readonly #loaded = new Notifier();
  #failure = "";
  #hasTriedListeners = false;

  constructor(
    private readonly gateway: Pick<Gateway, "view" | "settings" | "listeners" | "stopping" | "log">,
    private readonly tcp: Pick<TcpPorts, "states">,
  ) {}

  get certificates(): readonly ServedCertificate[] {
    return this.#set.certificates;
  }

  /**
   * Waits up to `LOAD_MS_MAX` for the first certificates. Without them, a new gateway would fail the old one's clients.
   */
  async load(): Promise<void> {
    this.#report();
    void this.#keepLoading();
    await holdsWithin(LOAD_MS_MAX, () => this.#set.version !== "", {
      changed: this.#loaded,
      signal: this.gateway.stopping,
    });
  }

  /** Reports the public listeners to the agent, now and whenever one opens. Resolves when the agent knows of them. */
  async reportListeners(): Promise<void> {
    const { view, listeners: { opened }, stopping } = this.gateway;
    this.#hasTriedListeners = true;
    void (async () => {
      for (; !stopping.aborted; await opened.after(opened.count, stopping)) this.#report();
    })();
    await view.feed.confirm(0, LOAD_MS_MAX);
  }

  /** Whether a host is served over plain HTTP: no authority certifies it, and it has no certificate of the user's. */
  isPlain(host: string): boolean {
    return isLocalName(host) && this.#set.version !== "" && !this.#hosts.has(host) &&
      !this.#hosts.has(wildcardOf(host));
  }

  /** The answer to an HTTP-01 challenge; undefined if no order has this token. */
  async challengeAnswer(token: string): Promise<string | undefined> {
    const { feed } = this.gateway.view;
    const find = (): string | undefined =>
      feed.state.certificates?.challenges.find((answer) => answer.startsWith(`${token}.`));
    if (find() === undefined) await feed.confirm(0, CHALLENGE_WAIT_MS);
    return find();
  }

  async #keepLoading(): Promise<void> {
    const { view: { feed }, stopping, log } = this.gateway;
    while (!stopping.aborted) {
      const seen = feed.changed.count;
      const { certificates = this.#set, certificateError = "" } = feed.state;
      const failure = await this.#take(certificates).then(
        () => certificateError,
        (error) => toCellError(error).message,
      );
      if (failure !== "" && failure !== this.#failure) log(`warn: loading the certificates: ${failure}`);
      this.#failure = failure;
      await feed.changed.after(seen, stopping);
    }
  }

  async #take(set: CertificateSet): Promise<void> {
    if (set.version === this.#set.version) return;
    if (!Bun.deepEquals(set.certificates, this.certificates)) await this.onChange(set.certificates);
    this.#set = set;
    this.#hosts = new Set(set.certificates.map(({ host }) => host));
    this.#loaded.notify();
    this.#report();
  }

  #report(): void {
    this.gateway.view.feed.reportPublic(this.#settings(), this.#hasTriedListeners ? this.#set.version : "");
  }

  #settings(): PublicGateway {
    const { listeners, settings: { acmeUrl, acmeEmail = null, acmeCa } } = this.gateway;
    return {
      httpPort: listeners.addressOf("public_http")?.port ?? null,
      httpsPort: listeners.addressOf("public_https")?.port ?? null,
      acmeUrl,
      acmeEmail,
      acmeCa: acmeCa === undefined ? null : resolve(home(), acmeCa),
      ...this.tcp.states && { tcpPorts: this.tcp.states },
    };
  }
}
