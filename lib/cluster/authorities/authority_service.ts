import {
  type AuthorityApi,
  type ClusterApi,
  type Demoted,
  findMember,
  type IssuedToken,
  type KeyHolder,
  type Member,
  type OpenToken,
  type Promotion,
  type TokenRequest,
} from "../../service/agent_api/mod.ts";
import { assert, CellError } from "../../base/mod.ts";
import {
  type Authority,
  fingerprintOf,
  keyPairOfSeed,
  nodeIdOf,
  parseToken,
  RECOVERY_SEED_BYTES,
  shortId,
} from "../../net/identity/mod.ts";
import type { RootId } from "../../net/root_key_rules/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import type { AuthorityCluster, AuthorityNetwork } from "./dependencies.ts";
import { findRemovalTarget } from "./removal_target.ts";
import { assertStored, demoteIn, type DemotionRequest } from "./demotions.ts";
import { AuthorityNames } from "./authority_names.ts";
import { askAll, type AuthorityCall, forwardCall } from "./forward_call.ts";
import { grant, promoteMember } from "./promotions.ts";

/** The methods of `ClusterApi` that need an authority. */
export type MembershipApi = Pick<ClusterApi, "createToken" | "tokens" | "revokeToken" | "removeMember">;

/** The cluster's state at the start of a call that only an authority can answer. */
interface CallContext {
  readonly what: string;
  readonly network: AuthorityNetwork;
  readonly members: readonly Member[];
  readonly names: AuthorityNames;
  /** The available signing keys: this node's key, then the caller's recovery key. If empty, the call is forwarded. */
  readonly signers: readonly Authority[];
  readonly isForwarded: boolean;
}

/** Handles the calls that add or remove members and authorities, locally or by forwarding them to an authority. */
export class AuthorityService implements AuthorityApi, MembershipApi {
  /** The nodes whose promotion is in progress. A concurrent promotion of the same node would replace its new key. */
  readonly #promoting = new Set<string>();

  constructor(private readonly clusterOfNode: AuthorityCluster) {}

  async createToken(request: TokenRequest): Promise<IssuedToken> {
    const { network } = this.clusterOfNode;
    if (network === undefined || network.authorities.own !== undefined) {
      return await this.clusterOfNode.createToken(request);
    }
    return await this.#forwardCall(await this.#context("making a token"), async (agent, { name }) => {
      const issued = await agent.createToken(request);
      // Check that the token belongs to this cluster. While the cluster has a single root key, nothing but the
      // answering node's own claim shows that it is the authority.
      const own = fingerprintOf(network.identity.trust.caCertificate.publicKey);
      if (Buffer.compare(parseToken(issued.token).fingerprint, own) === 0) return { ...issued, holder: name };
      throw new CellError("FAILED_PRECONDITION", "it has answered with a token of another cluster. Look at that node");
    });
  }

  async tokens(): Promise<OpenToken[]> {
    const { answers } = await this.#askOthers(async (agent, { name }) =>
      (await agent.tokens()).map((token) => ({ ...token, holder: name }))
    );
    return [...this.#ownTokens(), ...answers.flat()];
  }

  async revokeToken(id: string): Promise<void> {
    const { tokens } = this.clusterOfNode;
    if (tokens.open().some((token) => token.id === id)) return tokens.revoke(id);
    const { answers, unasked } = await this.#askOthers(async (agent) => {
      const isThere = (await agent.tokens()).some((token) => token.id === id);
      if (isThere) await agent.revokeToken(id);
      return isThere;
    });
    if (answers.includes(true)) return;
    if (unasked.length === 0) return tokens.revoke(id);
    const where = `${unasked.join(", ")} could not be asked. If it was made there, revoke it there.`;
    throw new CellError("FAILED_PRECONDITION", `revoking token ${id.slice(0, 64)}: it was not found, and ${where}`);
  }

  async holders(): Promise<KeyHolder[]> {
    const { list } = (await this.clusterOfNode.rootStore()).signedRoots;
    const names = new AuthorityNames(list, await this.clusterOfNode.overview.members());
    return list.authorities().map((root) => names.describe(root));
  }

  async promote(node: string, recoveryKey?: Uint8Array): Promise<Promotion> {
    const context = await this.#context(`promoting ${node.slice(0, 64)}`, recoveryKey);
    const { what, members, names, network } = context;
    const member = findMember(members, node);
    if (member.isAuthority) return { holder: names.describe(names.find(member.id)[0]!), isNew: false };
    const signer = context.signers.at(-1);
    if (signer === undefined) return await this.#forwardCall(context, (agent) => agent.promote(member.id));
    if (this.#promoting.has(member.id)) throw new CellError("ABORTED", `${what}: another command is doing that now`);
    this.#promoting.add(member.id);
    try {
      return { holder: names.describe(await promoteMember({ what, network, signer }, member)), isNew: true };
    } finally {
      this.#promoting.delete(member.id);
    }
  }

  async addRecoveryKey(publicKey: Uint8Array, recoveryKey?: Uint8Array): Promise<Promotion> {
    const context = await this.#context("making a recovery key", recoveryKey);
    const signer = context.signers.at(-1);
    if (signer === undefined) return await this.#forwardCall(context, (agent) => agent.addRecoveryKey(publicKey));
    return { holder: context.names.describe(await grant({ ...context, signer }, publicKey)), isNew: true };
  }

  async demote(authority: string, recoveryKey?: Uint8Array): Promise<Demoted> {
    const context = await this.#context(`demoting ${authority.slice(0, 64)}`, recoveryKey);
    const { names, network: { authorities } } = context;
    const targets = names.find(authority);
    const described = names.describe(targets[0]!);
    const above = this.#forwardTargets(context, targets);
    if (above.length > 0) {
      return await this.#forwardCall(context, (agent) => agent.demote(described.nodeId ?? described.key), above);
    }
    const { list } = authorities.signedRoots;
    const below = list.authorities().filter((root) => targets.some((target) => list.isAbove(target, root)));
    try {
      this.#demote(context, targets, {
        command: `cell members demote ${authority}`,
        members: authorities.memberTags(),
      });
    } finally {
      // Send the root key list to the other nodes even if the demotion only gained a vote.
      await authorities.sync.tellAll();
    }
    return { holder: described, promoted: below.map((root) => names.nameOf(root)) };
  }

  removeMember(node: string): Promise<Member> {
    return this.removeWithKey(node, undefined);
  }

  async removeWithKey(node: string, recoveryKey: Uint8Array | undefined): Promise<Member> {
    const context = await this.#context(`removing ${node.slice(0, 64)}`, recoveryKey);
    const { network, network: { authorities } } = context;
    const member = findRemovalTarget(node, context.members, authorities.remembered());
    const [signer] = context.signers;
    // While the founder is the only root, it ignores other nodes' claims to be authorities.
    const isAuthority = member.isAuthority && (signer === undefined || !authorities.signedRoots.list.isEmpty);
    const targets = isAuthority ? context.names.find(member.id) : authorities.signedRoots.list.authoritiesAt(member.id);
    const remove: AuthorityCall<Member> = (agent) => agent.removeMember(member.id);
    if (signer === undefined && targets.length === 0) return await this.#forwardCall(context, remove);
    const above = this.#forwardTargets(context, targets);
    if (above.length > 0) return await this.#forwardCall(context, remove, above);
    try {
      const members = targets.length === 0 ? new Set<string>() : authorities.memberTags(member.id);
      this.#demote(context, targets, { command: `cell members remove ${node}`, members });
      assert(signer !== undefined, "a demotion without a signer has thrown");
      network.revoke(signer.revoke(member.id, network.identity.nodeId, Date.now()));
    } finally {
      if (targets.length > 0) await authorities.sync.tellAll();
    }
    return member;
  }

  /**
   * Returns the authorities to which a node without a signing key can forward a demotion: those above all `targets` in
   * the chain of promotions, which need no votes.
   */
  #forwardTargets({ signers, network: { authorities } }: CallContext, targets: readonly RootId[]): Member[] {
    const { list } = authorities.signedRoots;
    const isAbove = (root: RootId) => targets.every((target) => list.isAbove(root, target));
    return signers.length > 0 ? [] : authorities.others().filter(({ id }) => list.authoritiesAt(id).some(isAbove));
  }

  #demote(context: CallContext, targets: readonly RootId[], rest: Pick<DemotionRequest, "command" | "members">): void {
    const { names, network: { authorities } } = context;
    for (const target of targets) {
      authorities.tidy(demoteIn(authorities.signedRoots, names, { ...context, ...rest, target }));
      assertStored(context.what, authorities.rootStore);
    }
  }

  async #context(what: string, recoveryKey?: Uint8Array): Promise<CallContext> {
    const isForwarded = isFromAnotherNode();
    const members = await this.clusterOfNode.overview.members();
    const network = this.clusterOfNode.networkFor(what);
    const { own, signedRoots } = network.authorities;
    const signers = [own, recoveryKey && recoverySigner(what, network, recoveryKey)].filter((one) => one !== undefined);
    return { what, network, members, names: new AuthorityNames(signedRoots.list, members), signers, isForwarded };
  }

  #forwardCall<T>(
    context: CallContext,
    call: AuthorityCall<T>,
    authorities = context.network.authorities.others(),
  ): Promise<T> {
    const { what, network, isForwarded } = context;
    if (isForwarded) throw new CellError("FAILED_PRECONDITION", `${what}: this node is not an authority`);
    return forwardCall(what, network, authorities, async (agent, authority) => {
      const answer = await call(agent, authority);
      // Fetch the new list, so that the next local command sees the change. If this fails, the list arrives by normal
      // sync.
      await network.authorities.sync.compare(network.remoteNodes.agentOf(authority.id)).catch(() => {});
      return answer;
    });
  }

  async #askOthers<T>(call: AuthorityCall<T>): Promise<{ readonly answers: T[]; readonly unasked: string[] }> {
    const { network } = this.clusterOfNode;
    if (network === undefined || isFromAnotherNode()) return { answers: [], unasked: [] };
    return await askAll(network, network.authorities.others(), call);
  }

  /** Returns this node's open join tokens. Empty on a demoted node, whose tokens no longer work. */
  #ownTokens(): OpenToken[] {
    const { network, tokens } = this.clusterOfNode;
    return network !== undefined && network.authorities.own === undefined ? [] : tokens.open();
  }
}

function isFromAnotherNode(): boolean {
  return currentCall()?.caller.node !== undefined;
}

/** Returns the signer for a recovery key. Throws PERMISSION_DENIED if the key is not an authority of this cluster. */
function recoverySigner(what: string, { authorities, identity }: AuthorityNetwork, seed: Uint8Array): Authority {
  if (seed.length !== RECOVERY_SEED_BYTES) {
    throw new CellError("INVALID_ARGUMENT", `${what}: a recovery key has ${RECOVERY_SEED_BYTES} bytes`);
  }
  const key = keyPairOfSeed(seed);
  const root = nodeIdOf(key.publicKey);
  if (authorities.signedRoots.list.isAuthority(root)) return authorities.rootStore.signerOf(key);
  const why = authorities.signedRoots.list.isRoot(root)
    ? "was demoted"
    : `is not an authority of cluster ${shortId(identity.clusterId)}`;
  throw new CellError("PERMISSION_DENIED", `${what}: recovery-${shortId(root)} ${why}. See cell members holders.`);
}
