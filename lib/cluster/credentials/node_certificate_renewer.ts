import { CellError, MINUTE, SECOND, toCellError } from "../../base/mod.ts";
import {
  type AdoptedIdentity,
  createNodeRequest,
  issuerOf,
  NODE_LIFETIME_MS,
  NodeIdentity,
  type StoredIdentity,
} from "../../net/identity/mod.ts";
import type { PeerApi } from "../peer_api/mod.ts";

/** How often the age of the certificate is looked at. */
const CHECK_MS = 10 * MINUTE;
/** The first retry delay for a node whose issuer was demoted. The delay doubles with each attempt. */
const RETRY_FIRST_MS = 2 * SECOND;
/** The age at which a node certificate is renewed. This leaves a third of its lifetime to obtain a new one. */
export const RENEW_NODE_AFTER_MS = NODE_LIFETIME_MS * 2 / 3;

/** The dependencies of `CertificateRenewer`. */
export interface CertificateRenewerOptions {
  /** Returns this node's identity. Its `authority` field is the node's authority key. */
  current(): StoredIdentity;
  isDemoted(root: string): boolean;
  /** Returns clients for the other live authorities, in any order. */
  authorities(): PeerApi[];
  /** Stores the renewed identity. */
  adopt(identity: AdoptedIdentity): void;
  log(line: string): void;
}

/** Gets this node a new certificate before its own expires, and when the root that signed it is demoted. The node keeps its key, and so its id. */
export class CertificateRenewer implements Disposable {
  readonly #timer: ReturnType<typeof setInterval>;
  #retry: ReturnType<typeof setTimeout> | undefined;
  #retryMs = RETRY_FIRST_MS;
  #isRunning = false;
  #isEnded = false;

  constructor(private readonly options: CertificateRenewerOptions) {
    this.#timer = setInterval(() => void this.check(), CHECK_MS);
    this.#timer.unref();
  }

  /** Requests a new certificate if renewal is due. A failure is logged and retried at the next check. */
  async check(): Promise<void> {
    const { current, log } = this.options;
    const leftMs = current().node.notAfterMs - Date.now();
    const isDue = leftMs <= NODE_LIFETIME_MS - RENEW_NODE_AFTER_MS || this.#isOrphan(current().node);
    if (this.#isRunning || this.#isEnded || !isDue) return;
    this.#isRunning = true;
    try {
      await this.#renew(current());
      log(`this node's certificate was renewed; it is good until ${new Date(current().node.notAfterMs).toISOString()}`);
    } catch (error) {
      if (!this.#isEnded) log(`error: ${failure(leftMs, toCellError(error).message)}`);
    } finally {
      this.#isRunning = false;
      this.#retryIfOrphan();
    }
  }

  /**
   * Adopts a certificate that has arrived without a request, if it lasts longer than the present one. `verify` may throw
   * to refuse it. Returns whether it was adopted.
   */
  offer(certificatePem: string, verify: (renewed: NodeIdentity) => void): boolean {
    const { key, authorityPem, notAfterMs } = this.options.current().node;
    const renewed = new NodeIdentity(key, certificatePem, authorityPem);
    if (this.#isEnded || renewed.notAfterMs <= notAfterMs || this.#isOrphan(renewed)) return false;
    verify(renewed);
    this.options.adopt({ key, certificatePem, authorityPem });
    this.options.log(
      `this node's certificate was renewed; it is good until ${new Date(renewed.notAfterMs).toISOString()}`,
    );
    return true;
  }

  /**
   * Stops renewing. A certificate that arrives later is discarded, since this node may be in another cluster by then.
   */
  [Symbol.dispose](): void {
    this.#isEnded = true;
    clearInterval(this.#timer);
    clearTimeout(this.#retry);
  }

  #isOrphan({ certificate }: NodeIdentity): boolean {
    return this.options.isDemoted(issuerOf(certificate));
  }

  #retryIfOrphan(): void {
    clearTimeout(this.#retry);
    const isOver = this.#isEnded || !this.#isOrphan(this.options.current().node);
    this.#retryMs = isOver ? RETRY_FIRST_MS : this.#retryMs;
    if (isOver || this.#retryMs >= CHECK_MS) return;
    this.#retry = setTimeout(() => void this.check(), this.#retryMs);
    this.#retry.unref();
    this.#retryMs *= 2;
  }

  async #renew({ node, authority }: StoredIdentity): Promise<void> {
    const request = createNodeRequest(node.key, node.name);
    const certificatePem = authority === undefined
      ? await this.#ask(request, node)
      : (await authority.issueNode(request, Date.now())).certificatePem;
    if (this.#isEnded) throw new CellError("CANCELLED", "the network of this node was turned off meanwhile");
    this.options.adopt({ key: node.key, certificatePem, authorityPem: node.authorityPem });
  }

  /**
   * Requests a certificate from each authority in turn, and verifies each answer: a node may wrongly believe that it is
   * an authority.
   */
  async #ask(request: Uint8Array, node: NodeIdentity): Promise<string> {
    const { key, authorityPem, notAfterMs } = node;
    const failures: string[] = [];
    for (const agent of this.options.authorities()) {
      try {
        const certificatePem = await agent.renew(request);
        const renewed = new NodeIdentity(key, certificatePem, authorityPem);
        if (this.#isOrphan(renewed)) failures.push("a certificate came from an authority that is demoted");
        else if (renewed.notAfterMs > notAfterMs || this.#isOrphan(node)) return certificatePem;
        else failures.push("the new certificate expires no later than the current one");
      } catch (error) {
        failures.push(toCellError(error).message);
      }
    }
    const why = failures.length === 0 ? "no authority is reachable" : failures.join("; ");
    throw new CellError("UNAVAILABLE", why);
  }
}

function failure(leftMs: number, why: string): string {
  const what = "renewing this node's certificate";
  if (leftMs <= 0) {
    return `${what}, which has expired: ${why}. The other nodes now refuse this node: ` +
      "cell leave, then join again with a new token: cell join TOKEN";
  }
  const hours = Math.floor(leftMs / (60 * MINUTE));
  const left = hours >= 48 ? `${Math.floor(hours / 24)} days` : `${hours} hours`;
  return `${what}, which is good for ${left}: ${why}`;
}
