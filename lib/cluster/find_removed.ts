import { findMember, isIdOf, type Member } from "../agent_api/mod.ts";
import { CellError, toCellError } from "../base/mod.ts";
import { isNodeId, shortId } from "../net/identity/mod.ts";

/** The member that is to be removed, named as commands name nodes. Throws INVALID_ARGUMENT for this node, and NOT_FOUND. */
export function findRemoved(node: string, members: readonly Member[]): Member {
  if (members.some(({ isSelf, name, id }) => isSelf && (node === name || isIdOf(node, id)))) {
    throw new CellError("INVALID_ARGUMENT", `removing ${node}: that is this node itself. To leave: cell leave`);
  }
  return find(node, members.filter(({ isSelf }) => !isSelf));
}

/** Also one that was not heard of since this agent began, if it is named by its whole id: a stolen node may keep quiet. */
function find(node: string, members: readonly Member[]): Member {
  try {
    return findMember(members, node);
  } catch (thrown) {
    const { code, message, data } = toCellError(thrown);
    if (code !== "NOT_FOUND") throw thrown;
    if (isNodeId(node)) return unheard(node);
    const whole = "One that was not heard of since this agent began is removed by its whole id, all 32 digits: " +
      "cell logs nucleus has that of each node that joined";
    throw new CellError(code, `${message} ${whole}`, { data, cause: thrown });
  }
}

/** A member of which nothing is known but its id. */
function unheard(id: string): Member {
  return {
    name: shortId(id),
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
