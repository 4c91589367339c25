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
import type { RootId } from "../../net/roots/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import type { AuthorityCluster, AuthorityNetwork } from "./dependencies.ts";
import { findRemoved } from "./removal_target.ts";
import { assertStored, demoteIn, type DemotionRequest } from "./demotions.ts";
import { HolderNames } from "./authority_names.ts";
import { askAll, type HolderCall, passOn } from "./forward_call.ts";
import { promoteKey, promoteMember } from "./promotions.ts";

/** The methods of `ClusterApi` that need a holder. */
export type MembershipApi = Pick<ClusterApi, "createToken" | "tokens" | "revokeToken" | "removeMember">;

/** The cluster at the beginning of a call that only a holder can answer. */
interface Occasion {
  readonly what: string;
  readonly network: AuthorityNetwork;
  readonly members: readonly Member[];
  readonly names: HolderNames;
  /** This node's key, then the recovery key that the caller gave. With none, the call is passed on. */
  readonly signers: readonly Authority[];
  readonly isPassedOn: boolean;
}

/** Answers the calls that decide who is a member and who is a holder: here, or at a holder for this node. */
export class HolderService implements AuthorityApi, MembershipApi {
  /** Nodes that this one is promoting: a second key for one of them would replace the first. */
  readonly #promoting = new Set<string>();

  constructor(private readonly clusterOfNode: AuthorityCluster) {}

  async createToken(request: TokenRequest): Promise<IssuedToken> {
    const { network } = this.clusterOfNode;
    if (network === undefined || network.holders.own !== undefined) {
      return await this.clusterOfNode.createToken(request);
    }
    return await this.#passOn(await this.#occasion("making a token"), async (agent, { name }) => {
      const issued = await agent.createToken(request);
      // While the founder is the only root, a node's own record says that it is the holder.
      const own = fingerprintOf(network.identity.trust.authority.publicKey);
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
    const { list } = (await this.clusterOfNode.holding()).book;
    const names = new HolderNames(list, await this.clusterOfNode.overview.members());
    return list.holders().map((root) => names.describe(root));
  }

  async promote(node: string, recoveryKey?: Uint8Array): Promise<Promotion> {
    const occasion = await this.#occasion(`promoting ${node.slice(0, 64)}`, recoveryKey);
    const { what, members, names, network } = occasion;
    const member = findMember(members, node);
    if (member.isAuthority) return { holder: names.describe(names.find(member.id)[0]!), isNew: false };
    const signer = occasion.signers.at(-1);
    if (signer === undefined) return await this.#passOn(occasion, (agent) => agent.promote(member.id));
    if (this.#promoting.has(member.id)) throw new CellError("ABORTED", `${what}: another command is doing that now`);
    this.#promoting.add(member.id);
    try {
      return { holder: names.describe(await promoteMember({ what, network, members, signer }, member)), isNew: true };
    } finally {
      this.#promoting.delete(member.id);
    }
  }

  async addRecoveryKey(publicKey: Uint8Array, recoveryKey?: Uint8Array): Promise<Promotion> {
    const occasion = await this.#occasion("making a recovery key", recoveryKey);
    const signer = occasion.signers.at(-1);
    if (signer === undefined) return await this.#passOn(occasion, (agent) => agent.addRecoveryKey(publicKey));
    return { holder: occasion.names.describe(await promoteKey({ ...occasion, signer }, publicKey)), isNew: true };
  }

  async demote(holder: string, recoveryKey?: Uint8Array): Promise<Demoted> {
    const occasion = await this.#occasion(`demoting ${holder.slice(0, 64)}`, recoveryKey);
    const { names, network: { holders } } = occasion;
    const targets = names.find(holder);
    const described = names.describe(targets[0]!);
    const above = this.#passedTo(occasion, targets);
    if (above.length > 0) {
      return await this.#passOn(occasion, (agent) => agent.demote(described.nodeId ?? described.key), above);
    }
    const { list } = holders.book;
    const below = list.holders().filter((root) => targets.some((target) => list.isAbove(target, root)));
    try {
      this.#demote(occasion, targets, { command: `cell members demote ${holder}`, members: holders.memberTags() });
    } finally {
      // A vote has to spread, too.
      await holders.spreading.tellAll();
    }
    return { holder: described, promoted: below.map((root) => names.nameOf(root)) };
  }

  removeMember(node: string): Promise<Member> {
    return this.removeWithKey(node, undefined);
  }

  async removeWithKey(node: string, recoveryKey: Uint8Array | undefined): Promise<Member> {
    const occasion = await this.#occasion(`removing ${node.slice(0, 64)}`, recoveryKey);
    const { network, network: { holders } } = occasion;
    const member = findRemoved(node, occasion.members, holders.remembered());
    const [signer] = occasion.signers;
    // While the founder is the only root, it takes no other node for a holder.
    const isHolder = member.isAuthority && (signer === undefined || !holders.book.list.isEmpty);
    const targets = isHolder ? occasion.names.find(member.id) : holders.book.list.holdersAt(member.id);
    const remove: HolderCall<Member> = (agent) => agent.removeMember(member.id);
    if (signer === undefined && targets.length === 0) return await this.#passOn(occasion, remove);
    const above = this.#passedTo(occasion, targets);
    if (above.length > 0) return await this.#passOn(occasion, remove, above);
    try {
      const members = targets.length === 0 ? new Set<string>() : holders.memberTags(member.id);
      this.#demote(occasion, targets, { command: `cell members remove ${node}`, members });
      assert(signer !== undefined, "a demotion without a signer has thrown");
      network.revoke(signer.revoke(member.id, network.identity.nodeId, Date.now()));
    } finally {
      if (targets.length > 0) await holders.spreading.tellAll();
    }
    return member;
  }

  /** The holders to which a node without a key passes a demotion on: those that need no votes for it. */
  #passedTo({ signers, network: { holders } }: Occasion, targets: readonly RootId[]): Member[] {
    const { list } = holders.book;
    const isAbove = (root: RootId) => targets.every((target) => list.isAbove(root, target));
    return signers.length > 0 ? [] : holders.others().filter(({ id }) => list.holdersAt(id).some(isAbove));
  }

  #demote(occasion: Occasion, targets: readonly RootId[], rest: Pick<DemotionRequest, "command" | "members">): void {
    const { names, network: { holders } } = occasion;
    for (const target of targets) {
      holders.tidy(demoteIn(holders.book, names, { ...occasion, ...rest, target }));
      assertStored(occasion.what, holders.holding);
    }
  }

  async #occasion(what: string, recoveryKey?: Uint8Array): Promise<Occasion> {
    const isPassedOn = isFromAnotherNode();
    const members = await this.clusterOfNode.overview.members();
    const network = this.clusterOfNode.networkFor(what);
    const { own, book } = network.holders;
    const signers = [own, recoveryKey && recoverySigner(what, network, recoveryKey)].filter((one) => one !== undefined);
    return { what, network, members, names: new HolderNames(book.list, members), signers, isPassedOn };
  }

  #passOn<T>(occasion: Occasion, call: HolderCall<T>, holders = occasion.network.holders.others()): Promise<T> {
    const { what, network, isPassedOn } = occasion;
    if (isPassedOn) throw new CellError("FAILED_PRECONDITION", `${what}: this node is no holder`);
    return passOn(what, network, holders, async (agent, holder) => {
      const answer = await call(agent, holder);
      // The next command on this node is to see the change. If this fails, the news comes as it does to all others.
      await network.holders.spreading.compare(network.neighbours.agentOf(holder.id)).catch(() => {});
      return answer;
    });
  }

  async #askOthers<T>(call: HolderCall<T>): Promise<{ readonly answers: T[]; readonly unasked: string[] }> {
    const { network } = this.clusterOfNode;
    if (network === undefined || isFromAnotherNode()) return { answers: [], unasked: [] };
    return await askAll(network, network.holders.others(), call);
  }

  /** The tokens of a demoted node admit nobody. */
  #ownTokens(): OpenToken[] {
    const { network, tokens } = this.clusterOfNode;
    return network !== undefined && network.holders.own === undefined ? [] : tokens.open();
  }
}

function isFromAnotherNode(): boolean {
  return currentCall()?.caller.node !== undefined;
}

/** Throws PERMISSION_DENIED for a key that is no holder of this cluster. */
function recoverySigner(what: string, { holders, identity }: AuthorityNetwork, seed: Uint8Array): Authority {
  if (seed.length !== RECOVERY_SEED_BYTES) {
    throw new CellError("INVALID_ARGUMENT", `${what}: a recovery key has ${RECOVERY_SEED_BYTES} bytes`);
  }
  const key = keyPairOfSeed(seed);
  const root = nodeIdOf(key.publicKey);
  if (holders.book.list.isHolder(root)) return holders.holding.signerOf(key);
  const why = holders.book.list.isRoot(root) ? "was demoted" : `is no holder of cluster ${shortId(identity.clusterId)}`;
  throw new CellError("PERMISSION_DENIED", `${what}: recovery-${shortId(root)} ${why}. See cell members holders.`);
}
