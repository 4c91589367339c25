import type { IssuedCredentials } from "../agent_api/mod.ts";
import {
  answerWithin,
  type CellError,
  type Code,
  formatExactDuration,
  notStartedError,
  SECOND,
} from "../../base/mod.ts";
import type { Credentials, Trust } from "../../net/identity/mod.ts";
import type { NodeAgent } from "./local_agent_client.ts";
import { ReconnectingStream } from "./reconnecting_stream.ts";

/** How long a connection waits for this process's first certificate. */
export const CERTIFIED_MS_MAX = 5 * SECOND;

const ABSENT: ReadonlySet<Code> = new Set(["UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"]);
const NO_ROOTS = new Uint8Array(0);
const WHAT = "asking the node agent for a certificate of this process";

/** The name of this process in its certificate. */
export interface CertificateSubject {
  readonly service: string;
  readonly instance: string;
}

/** This process's current certificate and trust settings. */
export interface CurrentCertificate {
  readonly credentials: Credentials;
  /** The trusted roots and revocations. The object is updated in place until the authority changes. */
  readonly trust: Trust;
  readonly certification: IssuedCredentials;
}

/** Receives the credential changes that affect existing connections. */
export interface CredentialsListener {
  /** Called with the first certificate and each renewal. */
  onRenewed?(certificate: CurrentCertificate): void;
  /** Called with the nodes that were removed from the cluster. */
  onRevoked?(nodes: ReadonlySet<string>): void;
  /** Called when the node has left its cluster, or turned its network off. */
  onOffline?(): void;
}

/**
 * This process's key and its certificate, which the node agent renews while they are in use. All clients and servers of
 * the process share them. The key is generated on first use and never leaves memory.
 */
export class ProcessCredentials {
  #certificate: CurrentCertificate | undefined;
  #revoked: ReadonlySet<string> = new Set();
  #first = firstOne();
  #lastError: CellError | undefined;
  readonly #stream: ReconnectingStream<IssuedCredentials>;
  readonly #listeners = new Set<CredentialsListener>();

  private constructor(
    agent: NodeAgent,
    private readonly identity: typeof import("../../net/identity/mod.ts"),
    who: CertificateSubject,
  ) {
    const key = identity.createKeyPair();
    this.#stream = new ReconnectingStream({
      agent,
      open: () => agent.credentials({ ...who, publicKey: key.publicKey }),
      onItem: (certification) => this.#take(key, certification),
      onError: (error) => this.#fail(error),
      onOffline: () => this.#tell((listener) => listener.onOffline?.()),
    });
  }

  static async begin(agent: NodeAgent, who: CertificateSubject): Promise<ProcessCredentials> {
    return new ProcessCredentials(agent, await import("../../net/identity/mod.ts"), who);
  }

  /** The current certificate; undefined before the first one. */
  get certificate(): CurrentCertificate | undefined {
    return this.#certificate;
  }

  /**
   * Waits for the first certificate, and keeps the process alive meanwhile. Throws UNAVAILABLE on timeout, and the
   * agent's refusal at once.
   */
  async ready(): Promise<CurrentCertificate> {
    if (this.#certificate !== undefined) return this.#certificate;
    try {
      if (!isRefusal(this.#lastError)) await answerWithin(this.#first.promise, CERTIFIED_MS_MAX);
    } catch {
      // The error is already in `#lastError`, and `#absent` reports it below.
    }
    return this.#certificate ?? this.#absent();
  }

  /**
   * Registers `listener`, and calls it with the current certificate, if any. Returns a function that unregisters it.
   */
  listen(listener: CredentialsListener): () => void {
    this.#listeners.add(listener);
    if (this.#certificate !== undefined) listener.onRenewed?.(this.#certificate);
    return () => void this.#listeners.delete(listener);
  }

  close(): void {
    this.#stream.close();
    this.#listeners.clear();
  }

  #absent(): never {
    const error = this.#lastError;
    const isLate = error === undefined || error.code === "DEADLINE_EXCEEDED";
    const why = isLate ? `it has not given one within ${formatExactDuration(CERTIFIED_MS_MAX)}` : error.message;
    throw notStartedError(isLate ? "UNAVAILABLE" : error.code, `${WHAT}: ${why}`, { cause: error });
  }

  /**
   * Records an error. A refusal fails the waiting callers at once; they keep waiting for an absent agent, which may
   * return.
   */
  #fail(error: CellError): void {
    this.#lastError = error;
    if (!isRefusal(error) || this.#certificate !== undefined) return;
    const { reject } = this.#first;
    this.#first = firstOne();
    reject(error);
  }

  #take(key: ReturnType<typeof this.identity.createKeyPair>, certification: IssuedCredentials): void {
    const { chain, authority, expiresAt, revoked, roots = NO_ROOTS } = certification;
    const { createCredentials, createTrust } = this.identity;
    const issued = { chainPem: chain, notAfterMs: expiresAt.getTime() };
    // `createCredentials` throws for a certificate that peers would reject. The error makes this process reopen its
    // stream of certificates from the agent.
    const credentials = createCredentials(key, issued, authority, Date.now());
    const before = this.#certificate;
    const isSame = before?.certification.authority === authority;
    const trust = isSame ? before.trust : createTrust(authority, (node) => this.#revoked.has(node));
    trust.roots.replace(roots);
    const newlyRevoked = [...revoked.filter((node) => !this.#revoked.has(node)), ...trust.roots.takeOusted(Date.now())];
    this.#revoked = new Set(revoked);
    this.#certificate = { credentials, trust, certification };
    this.#lastError = undefined;
    if (newlyRevoked.length > 0) this.#tell((listener) => listener.onRevoked?.(new Set(newlyRevoked)));
    this.#tell((listener) => listener.onRenewed?.(this.#certificate!));
    this.#first.resolve();
  }

  #tell(what: (listener: CredentialsListener) => void): void {
    for (const listener of [...this.#listeners]) what(listener);
  }
}

/** Whether an error is the agent's refusal, as opposed to its absence. */
function isRefusal(error: CellError | undefined): boolean {
  return error !== undefined && !ABSENT.has(error.code);
}

/** Settles with the first certificate or a refusal. A rejection that nothing waits for is no error. */
function firstOne(): PromiseWithResolvers<void> {
  const first = Promise.withResolvers<void>();
  first.promise.catch(() => {});
  return first;
}
