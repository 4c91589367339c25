import type { Member } from "../../service/agent_api/mod.ts";
import { toCellError } from "../../base/mod.ts";
import type { GossipNode } from "../gossip/mod.ts";
import {
  type Authority,
  memberTagOf,
  type NodeIdentity,
  type RevocationSet,
  type RootStore,
  shortId,
  type SignedRootList,
  type StoredIdentity,
} from "../../net/identity/mod.ts";
import type { PeerHandlers } from "../peer_api/mod.ts";
import type { KnownMembers } from "../persistence/mod.ts";
import type { RemoteNodes } from "../service_discovery/mod.ts";
import type { Tokens } from "../joining/mod.ts";
import { demoteRemoved, reissueRemovals } from "./removal_reissue.ts";
import { ProcessVersions } from "./multi_root_support_check.ts";
import { RootListSync } from "./root_list_sync.ts";

/** The parts of a network that `AuthorityManager` works with. */
export interface AuthorityManagerOptions {
  readonly rootStore: RootStore;
  readonly tokens: Tokens;
  readonly revocations: RevocationSet;
  readonly remoteNodes: RemoteNodes;
  readonly known: KnownMembers;
  readonly handlers: PeerHandlers;
  stored(): StoredIdentity;
  /** Undefined before the gossip has begun. */
  gossip(): GossipNode | undefined;
  /** The certificate of another node counts no more: its connections have to end. */
  onOusted(node: string): void;
  /** The list has changed: processes have to be told, and this node may need another certificate. */
  onChange(): void;
  /** The set of removed nodes has changed outside of gossip. */
  onRevocations(): void;
  log(line: string): void;
}

/** The roots of the cluster while the network is on: keeps the list the same as elsewhere, and acts on its changes. */
export class AuthorityManager implements Disposable {
  readonly signedRoots: SignedRootList;
  readonly sync: RootListSync;
  readonly processes = new ProcessVersions();
  #authorityIds: readonly string[];
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly options: AuthorityManagerOptions) {
    const { rootStore, remoteNodes, log } = options;
    this.signedRoots = rootStore.signedRoots;
    this.#authorityIds = this.signedRoots.list.authorities();
    this.sync = new RootListSync({
      signedRoots: this.signedRoots,
      listeners: () => options.gossip() === undefined ? [] : remoteNodes.living().filter((id) => this.knowsRoots(id)),
      agentOf: (node) => remoteNodes.agentOf(node),
      log,
    });
    rootStore.onChange = () => this.#onListChange();
    options.handlers.answer({
      roots: (_caller, message) => this.sync.answer(message),
      holderKey: () => rootStore.makeKey(),
      outdated: () => this.processes.outdated(),
    });
  }

  get rootStore(): RootStore {
    return this.options.rootStore;
  }

  /** The key with which this node admits others; undefined if it is no authority. */
  get own(): Authority | undefined {
    return this.rootStore.authorityOf(this.options.stored());
  }

  /** Why the others refuse this node's certificate, and what to do; undefined while they take it. */
  get trouble(): string | undefined {
    if (this.signedRoots.vouchesFor(this.#identity.certificate, Date.now())) return undefined;
    return "the holder that admitted this node was demoted by a node that did not know this one, so the others refuse it. " +
      "Join again: cell leave, then cell join TOKEN";
  }

  get #identity(): NodeIdentity {
    return this.options.stored().node;
  }

  /** Whether a member's agent understood several roots when it was last heard of. */
  knowsRoots(node: string): boolean {
    const record = this.options.gossip()?.member(node)?.record;
    return record === undefined ? this.options.known.knowsRoots(node) : record.knowsRoots === true;
  }

  /** The member as the list has it. Its own record may be older than a demotion, or a lie. */
  marked(member: Member): Member {
    const { list } = this.signedRoots;
    if (list.isEmpty) return member;
    const roots = list.authoritiesAt(member.id);
    const isPromoted = roots.length > 0 && !roots.includes(list.founder);
    return { ...member, isAuthority: roots.length > 0, ...(isPromoted && { isPromoted }) };
  }

  /** The other authorities that may answer. */
  others(): Member[] {
    return this.options.remoteNodes.members().map((member) => this.marked(member))
      .filter(({ isAuthority, state }) => isAuthority && (state === "alive" || state === "suspect"));
  }

  /** The other nodes that may come back, also those that gossip has forgotten. */
  remembered(): Pick<Member, "id" | "name">[] {
    return this.options.known.everybody();
  }

  /** The tags of all nodes that may still have a valid certificate, for a demotion; but for the node `except`. */
  memberTags(except?: string): Set<string> {
    const { nodeId, name } = this.#identity;
    const { remoteNodes, known, revocations } = this.options;
    const all = [{ id: nodeId, name }, ...remoteNodes.members(), ...known.everybody()];
    const kept = all.filter(({ id }) => id !== except && !revocations.has(id));
    return new Set(kept.map(({ id, name }) => memberTagOf(id, name)));
  }

  /** Signs anew the removals of demoted authorities, and demotes removed nodes, as far as `signer` may. */
  tidy(signer: Authority): void {
    const { revocations, gossip } = this.options;
    demoteRemoved(this.signedRoots, revocations, signer, () => this.memberTags());
    if (!this.signedRoots.list.isAuthority(signer.id)) return;
    gossip()?.takeRevocations(reissueRemovals(revocations, signer, this.#identity.nodeId));
  }

  /** Does what follows from the list and the removals, once after many changes and outside of the call that made them. */
  reviewSoon(): void {
    if (this.signedRoots.list.isEmpty) return;
    this.#timer ??= setTimeout(() => this.#review());
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
    this.rootStore.onChange = () => {};
  }

  #onListChange(): void {
    const { revocations, gossip, onOusted, onChange, onRevocations } = this.options;
    this.#endTokens();
    this.#logChanges();
    if (revocations.dropVoid()) onRevocations();
    for (const node of this.signedRoots.takeOusted(Date.now()).filter((node) => node !== this.#identity.nodeId)) {
      gossip()?.evict(node);
      onOusted(node);
    }
    onChange();
    this.reviewSoon();
  }

  #review(): void {
    this.#timer = undefined;
    const { own, options: { gossip, log } } = this;
    try {
      const isAuthority = own !== undefined;
      if (gossip()?.member(this.#identity.nodeId)?.record.isAuthority !== isAuthority) {
        gossip()?.describe({ isAuthority });
      }
      if (own !== undefined) this.tidy(own);
      this.sync.tellSome();
    } catch (error) {
      log(`error: following a change of the holders: ${toCellError(error).message}`);
    }
  }

  /** Tokens end with the demotion. A promotion ends them as well, since a crash or a full disk may have kept some. */
  #endTokens(): void {
    const { own, options: { tokens, log } } = this;
    if (own !== undefined && this.#authorityIds.includes(own.id)) return;
    try {
      tokens.revokeAll();
    } catch (error) {
      log(`error: revoking the tokens of a demoted holder: ${toCellError(error).message}`);
    }
  }

  #logChanges(): void {
    const { signedRoots: { list }, options: { log } } = this;
    const [before, now] = [this.#authorityIds, list.authorities()];
    this.#authorityIds = now;
    const about = (root: string) => {
      const node = list.nodeOf(root);
      return `key ${shortId(root)}${node === undefined ? "" : ` of node ${shortId(node)}`}`;
    };
    for (const root of now.filter((root) => !before.includes(root))) log(`${about(root)} is a holder`);
    for (const root of before.filter((root) => !now.includes(root))) log(`${about(root)} is no holder any more`);
  }
}
