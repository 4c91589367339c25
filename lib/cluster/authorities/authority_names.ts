import { findMember, isIdOf, type KeyHolder, type Member } from "../../service/agent_api/mod.ts";
import { CellError, didYouMean, toCellError } from "../../base/mod.ts";
import { shortId } from "../../net/identity/mod.ts";
import type { RootId, RootList } from "../../net/root_key_rules/mod.ts";

/** Translates between root key ids and the names that users see and type. */
export class AuthorityNames {
  /** `members` includes this node. */
  constructor(private readonly list: RootList, private readonly members: readonly Member[]) {}

  /**
   * Returns the id of the node that owns a root key; undefined for a recovery key. With a single root, the member
   * records identify the node.
   */
  nodeOf(root: RootId): string | undefined {
    return this.list.isEmpty ? this.members.find(({ isAuthority }) => isAuthority)?.id : this.list.nodeOf(root);
  }

  /** Returns a root's display name: its node's name, or the node's short id if the node is no longer a member. */
  nameOf(root: RootId): string {
    const node = this.nodeOf(root);
    if (node === undefined) return root === this.list.founder ? "founder" : `recovery-${shortId(root)}`;
    return this.members.find(({ id }) => id === node)?.name ?? shortId(node);
  }

  describe(root: RootId): KeyHolder {
    const [grant] = this.list.lineage(root);
    return {
      name: this.nameOf(root),
      key: root,
      nodeId: this.nodeOf(root) ?? null,
      promotedBy: grant === undefined ? null : this.nameOf(grant.signer),
      votes: this.list.votesAgainst(root, Date.now()).map(({ signer }) => this.nameOf(signer)),
    };
  }

  /**
   * Resolves a name, node id or key id to authority keys, which all belong to one node. Throws NOT_FOUND, suggesting
   * similar names, or FAILED_PRECONDITION if the node is not an authority.
   */
  find(nameOrId: string): RootId[] {
    const authorities = this.list.authorities();
    const member = this.#member(nameOrId);
    const found = authorities.filter((root) => {
      const node = this.nodeOf(root);
      if (member !== undefined) return node === member.id;
      return this.nameOf(root) === nameOrId || isIdOf(nameOrId, root) || (node !== undefined && isIdOf(nameOrId, node));
    });
    if (found.length > 0) return found;
    const names = authorities.map((root) => this.nameOf(root));
    const all = `The authorities are ${names.join(", ")}.`;
    if (member !== undefined) {
      throw new CellError("FAILED_PRECONDITION", `node ${member.name} is not an authority. ${all}`);
    }
    const near = didYouMean(nameOrId, new Set(names));
    throw new CellError(
      "NOT_FOUND",
      `there is no authority "${nameOrId.slice(0, 64)}" in the cluster.${near || ` ${all}`}`,
    );
  }

  #member(nameOrId: string): Member | undefined {
    try {
      return findMember(this.members, nameOrId);
    } catch (error) {
      if (toCellError(error).code === "NOT_FOUND") return undefined;
      throw error;
    }
  }
}
