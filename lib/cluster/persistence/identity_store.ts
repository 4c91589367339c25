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

/** Who this node is, read once and made at the first need: making it takes some 50 ms. */
export class IdentityStore {
  #stored: Promise<StoredIdentity> | undefined;
  #rootStore: RootStore | undefined;

  /** `keys` is the folder of keys; a new node is called `name`. */
  constructor(
    private readonly keys: string,
    private readonly name: string,
    private readonly log: (line: string) => void,
  ) {}

  /** Throws as `loadIdentity` and `initIdentity`. */
  get(): Promise<StoredIdentity> {
    return this.#stored ??= this.#find().catch((error: unknown) => {
      this.#stored = undefined;
      throw error;
    });
  }

  /** The list of roots, and this node's own key as an authority. Throws as `get` and `RootStore`. */
  async rootStore(): Promise<RootStore> {
    const { node } = await this.get();
    return this.#rootStore ??= new RootStore(this.keys, node, this.log);
  }

  /** This node with the key by which it admits others now, if it is an authority. Throws as `rootStore`. */
  async standing(): Promise<StoredIdentity> {
    const rootStore = await this.rootStore();
    const stored = await this.get();
    return { node: stored.node, authority: rootStore.authorityOf(stored) };
  }

  /** Becomes the member that a cluster has let in. Throws as `adopt`. */
  join(adopted: AdoptedIdentity): void {
    RootStore.forgetIfContrary(this.keys, new NodeIdentity(adopted.key, adopted.certificatePem, adopted.authorityPem));
    this.#rootStore = undefined;
    this.adopt(adopted);
  }

  /** Becomes the first node of a new cluster. Throws as `refoundIdentity`; then it is who it was. */
  async refound(): Promise<void> {
    this.#stored = Promise.resolve(await refoundIdentity(this.keys, this.name, Date.now()));
    this.#rootStore = undefined;
  }

  /** Throws as `adoptIdentity`; then it is who it was. */
  adopt(adopted: AdoptedIdentity): StoredIdentity {
    const stored = adoptIdentity(this.keys, adopted);
    this.#stored = Promise.resolve(stored);
    return stored;
  }

  /** The same with certificates that are valid now, where this node can make them by itself. */
  async certified(): Promise<StoredIdentity> {
    const standing = await this.standing();
    const nowMs = Date.now();
    return canRecertify(standing, nowMs) ? this.adopt(await recertify(standing, nowMs)) : await this.get();
  }

  /** The same node under the name that it is to have now; only an authority can say so. */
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
