import type { Member } from "../../service/agent_api/mod.ts";
import { logFailure, toCellError } from "../../base/mod.ts";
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
import { RootListSync } from "./root_list_sync.ts";

/** The dependencies of `AuthorityManager`. */
export interface AuthorityManagerOptions {
  readonly rootStore: RootStore;
  readonly tokens: Tokens;
  readonly revocations: RevocationSet;
  readonly remoteNodes: RemoteNodes;
  readonly known: KnownMembers;
  readonly handlers: PeerHandlers;
  stored(): StoredIdentity;
  /** Returns the gossip node, or undefined before gossip has started. */
  gossip(): GossipNode | undefined;
  /** Called when another node's certificate is no longer trusted, so that its connections can be closed. */
  onOusted(node: string): void;
  /** Called when the root list changes. Local processes need the new list, and this node may need a new certificate. */
  onChange(): void;
  /** Called when the set of removed nodes changes other than through gossip. */
  onRevocations(): void;
  log(line: string): void;
}

/**
 * Keeps the cluster's list of root keys in sync with other nodes while the network is on, and reacts to its changes.
 */
export class AuthorityManager implements Disposable {
  readonly signedRoots: SignedRootList;
  readonly sync: RootListSync;
  #authorityIds: readonly string[];
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly options: AuthorityManagerOptions) {
    const { rootStore, remoteNodes, log } = options;
    this.signedRoots = rootStore.signedRoots;
    this.#authorityIds = this.signedRoots.list.authorities();
    this.sync = new RootListSync({
      signedRoots: this.signedRoots,
      listeners: () => options.gossip() === undefined ? [] : remoteNodes.living(),
      agentOf: (node) => remoteNodes.agentOf(node),
      log,
    });
    rootStore.onChange = () => this.#onListChange();
    options.handlers.answer({
      roots: (_caller, message) => this.sync.answer(message),
      holderKey: () => rootStore.makeKey(),
      outdated: () => [],
    });
  }

  get rootStore(): RootStore {
    return this.options.rootStore;
  }

  /** The key with which this node admits others; undefined if it is no authority. */
  get own(): Authority | undefined {
    return this.rootStore.authorityOf(this.options.stored());
  }

  /**
   * A message that explains why other nodes reject this node's certificate and how to fix it; undefined if they accept
   * it.
   */
  get trouble(): string | undefined {
    if (this.signedRoots.vouchesFor(this.#identity.certificate, Date.now())) return undefined;
    return "the authority that admitted this node was demoted by a node that did not know this one, so the others refuse it. " +
      "Join again: cell leave, then cell join TOKEN";
  }

  get #identity(): NodeIdentity {
    return this.options.stored().node;
  }

  /**
   * Returns `member` with its authority flags taken from the signed list of root keys. Its own record may be stale or
   * false.
   */
  marked(member: Member): Member {
    const { list } = this.signedRoots;
    if (list.isEmpty) return member;
    const roots = list.authoritiesAt(member.id);
    const isPromoted = roots.length > 0 && !roots.includes(list.founder);
    return { ...member, isAuthority: roots.length > 0, ...(isPromoted && { isPromoted }) };
  }

  /** Returns the other authorities that are alive or suspect. */
  others(): Member[] {
    return this.options.remoteNodes.members().map((member) => this.marked(member))
      .filter(({ isAuthority, state }) => isAuthority && (state === "alive" || state === "suspect"));
  }

  /** Returns the other nodes that may rejoin, including nodes that gossip has forgotten. */
  remembered(): Pick<Member, "id" | "name">[] {
    return this.options.known.everybody();
  }

  /**
   * Returns the member tags (see `memberTagOf`) of all nodes other than `except` that may still have a valid
   * certificate. The demotion of an authority lists them as the members that stay trusted.
   */
  memberTags(except?: string): Set<string> {
    const { nodeId, name } = this.#identity;
    const { remoteNodes, known, revocations } = this.options;
    const all = [{ id: nodeId, name }, ...remoteNodes.members(), ...known.everybody()];
    const kept = all.filter(({ id }) => id !== except && !revocations.has(id));
    return new Set(kept.map(({ id, name }) => memberTagOf(id, name)));
  }

  /**
   * Demotes the authorities whose nodes were removed from the cluster, and re-signs the node removals that demoted
   * authorities had signed. Does only what `signer` is entitled to do.
   */
  tidy(signer: Authority): void {
    const { revocations, gossip } = this.options;
    demoteRemoved(this.signedRoots, revocations, signer, () => this.memberTags());
    if (!this.signedRoots.list.isAuthority(signer.id)) return;
    gossip()?.takeRevocations(reissueRemovals(revocations, signer, this.#identity.nodeId));
  }

  /**
   * Schedules a reaction to changes in the root list and the removals. It runs once for a burst of changes, after the
   * current call.
   */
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
      log(`error: following a change of the authorities: ${toCellError(error).message}`);
    }
  }

  /**
   * Revokes this node's join tokens on a demotion. Also does so on a promotion, since old tokens may have survived a
   * crash or a full disk.
   */
  #endTokens(): void {
    const { own, options: { tokens, log } } = this;
    if (own !== undefined && this.#authorityIds.includes(own.id)) return;
    logFailure(log, "error: revoking the tokens of a demoted authority", () => tokens.revokeAll());
  }

  #logChanges(): void {
    const { signedRoots: { list }, options: { log } } = this;
    const before = this.#authorityIds;
    const now = list.authorities();
    this.#authorityIds = now;
    const about = (root: string) => {
      const node = list.nodeOf(root);
      return `key ${shortId(root)}${node === undefined ? "" : ` of node ${shortId(node)}`}`;
    };
    for (const root of now.filter((root) => !before.includes(root))) log(`${about(root)} is an authority`);
    for (const root of before.filter((root) => !now.includes(root))) log(`${about(root)} is no longer an authority`);
  }
}
