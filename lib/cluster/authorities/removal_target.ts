import { findMember, isIdOf, type Member } from "../../service/agent_api/mod.ts";
import { CellError, notStartedError, toCellError } from "../../base/mod.ts";
import { isNodeId, shortId } from "../../net/identity/mod.ts";

type Remembered = Pick<Member, "id" | "name">;

/**
 * Resolves a node name or id from the command line to the member to remove. Also searches `remembered`, because a node
 * that shut down cleanly is missing from `members` after a restart. Throws INVALID_ARGUMENT for this node,
 * FAILED_PRECONDITION if a failed node shares the name with another node, and NOT_FOUND.
 */
export function findRemovalTarget(node: string, members: readonly Member[], remembered: readonly Remembered[]): Member {
  if (members.some(({ isSelf, name, id }) => isSelf && (node === name || isIdOf(node, id)))) {
    throw new CellError("INVALID_ARGUMENT", `removing ${node}: that is this node itself. To leave: cell leave`);
  }
  assertUnambiguous(node, members);
  // If a current member and a former node share a name, the name refers to the current member.
  const listed = new Set(members.flatMap(({ id, name }) => [id, name]));
  const unlisted = remembered.filter(({ id, name }) => !listed.has(id) && !listed.has(name)).map(unheard);
  return find(node, [...members.filter(({ isSelf }) => !isSelf), ...unlisted]);
}

/**
 * Throws if a failed node shares the name with another node, as when a machine rejoins with a new disk. Other commands
 * pick the new node, but a removal cannot be undone.
 */
function assertUnambiguous(node: string, members: readonly Member[]): void {
  const named = members.filter(({ name }) => name === node);
  if (named.length < 2 || named.every(({ state }) => state !== "failed")) return;
  const ids = named.map(({ id, state }) => `${shortId(id)} (${state})`).join(", ");
  const message = `removing ${node}: ${named.length} nodes have this name. Write one of their ids: ${ids}`;
  throw notStartedError("FAILED_PRECONDITION", message);
}

/** Finds a member by name or id. Accepts the full id of an unknown node too, since a stolen node may stay silent. */
function find(node: string, members: readonly Member[]): Member {
  try {
    return findMember(members, node);
  } catch (thrown) {
    const { code, message, data } = toCellError(thrown);
    if (code !== "NOT_FOUND") throw thrown;
    if (isNodeId(node)) return unheard({ id: node, name: shortId(node) });
    const whole = "One that this node does not remember is removed by its whole id, all 32 digits: " +
      "cell logs nucleus has that of each node that joined";
    throw new CellError(code, `${message} ${whole}`, { data, cause: thrown });
  }
}

/** Returns a placeholder `Member` for a node of which only the id and the name are known. */
function unheard({ id, name }: Remembered): Member {
  return {
    name,
    id,
    address: "",
    state: "failed",
    sinceMs: 0,
    region: "",
    zone: "",
    version: "",
    instances: 0,
    isAuthority: false,
    isSelf: false,
  };
}
