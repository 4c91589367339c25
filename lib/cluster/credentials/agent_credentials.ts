import { toCellError } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { createCredentials, createKeyPair, type Credentials, type NodeIdentity } from "../../net/identity/mod.ts";
import { RENEW_AFTER_MS } from "./issue_process_credentials.ts";

/**
 * The key and certificate that the agent presents to other nodes. Like any instance, the agent has its own key; the
 * node's key signs only certificates and records.
 */
export class AgentCredentials implements Disposable {
  #current: Credentials;
  #timer: ReturnType<typeof setInterval>;

  private constructor(
    first: Credentials,
    private readonly identity: () => NodeIdentity,
    private readonly log: (line: string) => void,
  ) {
    this.#current = first;
    this.#timer = setInterval(() => void this.renew(), RENEW_AFTER_MS);
    this.#timer.unref();
  }

  /**
   * Creates the agent's credentials. Calls `identity` for every new certificate, because the node's certificate gets
   * renewed too.
   */
  static async make(identity: () => NodeIdentity, log: (line: string) => void): Promise<AgentCredentials> {
    return new AgentCredentials(await certify(identity()), identity, log);
  }

  /** Returns the credentials that new connections present. */
  readonly current = (): Credentials => this.#current;

  /** Replaces the credentials. On failure the old credentials stay, and the next attempt comes before they expire. */
  async renew(): Promise<void> {
    try {
      this.#current = await certify(this.identity());
    } catch (error) {
      this.log(`error: certifying the agent: ${toCellError(error).message}`);
    }
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}

async function certify(identity: NodeIdentity): Promise<Credentials> {
  const key = createKeyPair();
  const nowMs = Date.now();
  const issued = await identity.issueInstance({ publicKey: key.publicKey, service: NUCLEUS, instance: NUCLEUS }, nowMs);
  return createCredentials(key, issued, identity.authorityPem, nowMs);
}
