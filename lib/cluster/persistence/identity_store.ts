import {
  type AdoptedIdentity,
  adoptIdentity,
  canRecertify,
  createNodeRequest,
  initIdentity,
  loadIdentity,
  NodeIdentity,
  recertify,
  refoundIdentity,
  RootStore,
  type StoredIdentity,
} from "../../net/identity/mod.ts";

/** Loads and caches this node's keys and certificates. Creates them on first use, which takes about 50 ms. */
export class IdentityStore {
  #stored: Promise<StoredIdentity> | undefined;
  #rootStore: RootStore | undefined;

  /** `keys` is the folder of keys; a new node is called `name`. */
  constructor(
    private readonly keys: string,
    private readonly name: string,
    private readonly log: (line: string) => void,
  ) {}

  /** Returns this node's identity, creating it if needed. Throws like `loadIdentity` and `initIdentity`. */
  get(): Promise<StoredIdentity> {
    return this.#stored ??= this.#find().catch((error: unknown) => {
      this.#stored = undefined;
      throw error;
    });
  }

  /**
   * Returns the store of the cluster's root keys and of this node's authority key. Throws like `get` and `RootStore`.
   */
  async rootStore(): Promise<RootStore> {
    const { node } = await this.get();
    return this.#rootStore ??= new RootStore(this.keys, node, this.log);
  }

  /** Returns this node's identity with its current authority key, if it has one. Throws like `rootStore`. */
  async standing(): Promise<StoredIdentity> {
    const rootStore = await this.rootStore();
    const stored = await this.get();
    return { node: stored.node, authority: rootStore.authorityOf(stored) };
  }

  /** Stores the identity that this node received by joining a cluster. Throws like `adopt`. */
  join(adopted: AdoptedIdentity): void {
    RootStore.forgetIfContrary(this.keys, new NodeIdentity(adopted.key, adopted.certificatePem, adopted.authorityPem));
    this.#rootStore = undefined;
    this.adopt(adopted);
  }

  /** Makes this node the founder of a new cluster. Throws like `refoundIdentity`, leaving the identity unchanged. */
  async refound(): Promise<void> {
    this.#stored = Promise.resolve(await refoundIdentity(this.keys, this.name, Date.now()));
    this.#rootStore = undefined;
  }

  /** Replaces this node's identity. Throws like `adoptIdentity`, leaving the identity unchanged. */
  adopt(adopted: AdoptedIdentity): StoredIdentity {
    const stored = adoptIdentity(this.keys, adopted);
    this.#stored = Promise.resolve(stored);
    return stored;
  }

  /**
   * Returns this node's identity, after reissuing its certificates if they are invalid now and this node can sign them
   * itself.
   */
  async certified(): Promise<StoredIdentity> {
    const standing = await this.standing();
    const nowMs = Date.now();
    return canRecertify(standing, nowMs) ? this.adopt(await recertify(standing, nowMs)) : await this.get();
  }

  /**
   * Returns this node's identity, recertified under its configured name if that differs. Only an authority can do so.
   */
  async rename(): Promise<StoredIdentity> {
    const stored = await this.certified();
    const { node: { key, authorityPem, name }, authority } = await this.standing();
    if (authority === undefined || name === this.name) return stored;
    const { certificatePem } = await authority.issueNode(createNodeRequest(key, this.name), Date.now());
    return this.adopt({ key, certificatePem, authorityPem });
  }

  async #find(): Promise<StoredIdentity> {
    return loadIdentity(this.keys) ?? await initIdentity(this.keys, this.name, Date.now());
  }
}
