import type { IssuedCredentials } from "../agent_api/mod.ts";
import { answerWithin, CellError, type Code, SECOND } from "../../base/mod.ts";
import type { Credentials, Trust } from "../../net/identity/mod.ts";
import type { NodeAgent } from "./local_agent_client.ts";
import { ReconnectingStream } from "./reconnecting_stream.ts";

/** A connection to another machine waits no longer for a certificate. */
export const CERTIFIED_MS_MAX = 5 * SECOND;

const ABSENT: ReadonlySet<Code> = new Set(["UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"]);
const NO_ROOTS = new Uint8Array(0);
const WHAT = "asking the node agent for a certificate of this process";

/** The name of this process in its certificate. */
export interface CertificateSubject {
  readonly service: string;
  readonly instance: string;
}

/** A certificate of this process, and what came with it. */
export interface CurrentCertificate {
  readonly credentials: Credentials;
  /** Stays the same object while the authority does; follows removals and the list of roots. */
  readonly trust: Trust;
  readonly certification: IssuedCredentials;
}

/** Hears of what concerns connections that exist. */
export interface CredentialsListener {
  /** There is a first or another certificate. */
  onRenewed?(certificate: CurrentCertificate): void;
  /** These nodes are no longer members. */
  onRevoked?(nodes: ReadonlySet<string>): void;
  /** The node has left its cluster, or turned its network off. */
  onOffline?(): void;
}

/**
 * The key of this process and what the node agent certifies it with, for as long as anybody holds it: connections of all
 * clients of a process and of what it serves use the same. The key is made at the first use and never leaves the memory.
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
    const key = identity.createInstanceKey();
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
   * Waits for the first certificate, and keeps the process alive meanwhile. Throws UNAVAILABLE when there is none in time,
   * and at once what the agent has against it.
   */
  async ready(): Promise<CurrentCertificate> {
    if (this.#certificate !== undefined) return this.#certificate;
    try {
      if (!isRefusal(this.#lastError)) await answerWithin(this.#first.promise, CERTIFIED_MS_MAX);
    } catch {
      // The error is remembered already.
    }
    return this.#certificate ?? this.#absent();
  }

  /** Tells `listener` what there is, and everything that comes, until the function that is returned is called. */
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
    const why = isLate ? `it has not given one within ${CERTIFIED_MS_MAX} ms` : error.message;
    const options = { data: { started: false }, cause: error };
    throw new CellError(isLate ? "UNAVAILABLE" : error.code, `${WHAT}: ${why}`, options);
  }

  /** Callers that wait hear of a refusal at once. An agent that is gone may be back in a moment, so they go on waiting. */
  #fail(error: CellError): void {
    this.#lastError = error;
    if (!isRefusal(error) || this.#certificate !== undefined) return;
    const { reject } = this.#first;
    this.#first = firstOne();
    reject(error);
  }

  #take(key: ReturnType<typeof this.identity.createInstanceKey>, certification: IssuedCredentials): void {
    const { chain, authority, expiresAt, revoked, roots = NO_ROOTS } = certification;
    const { createCredentials, createTrust } = this.identity;
    const issued = { chainPem: chain, notAfterMs: expiresAt.getTime() };
    // Throws where others would refuse it; the stream is opened again then.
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

/** Whether the agent has said so, and is not just away. */
function isRefusal(error: CellError | undefined): boolean {
  return error !== undefined && !ABSENT.has(error.code);
}

/** Settles with the first certificate or a refusal. A rejection that nothing waits for is no error. */
function firstOne(): PromiseWithResolvers<void> {
  const first = Promise.withResolvers<void>();
  first.promise.catch(() => {});
  return first;
}
