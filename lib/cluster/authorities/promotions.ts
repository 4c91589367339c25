import type { Member } from "../../service/agent_api/mod.ts";
import { CellError, toCellError } from "../../base/mod.ts";
import { type Authority, nodeIdOf, PUBLIC_KEY_BYTES } from "../../net/identity/mod.ts";
import type { RootId } from "../../net/root_key_rules/mod.ts";
import type { AuthorityNetwork } from "./dependencies.ts";
import { assertStored, assertTaken } from "./demotions.ts";

/** A request to make a node or a recovery key an authority. */
export interface PromotionRequest {
  /** The operation's description in error messages, such as "promoting bob". */
  readonly what: string;
  readonly network: AuthorityNetwork;
  readonly signer: Authority;
}

/**
 * Makes a member an authority and returns its key's id. Throws UNAVAILABLE if the
 * member is down.
 */
export async function promoteMember(request: PromotionRequest, member: Member): Promise<RootId> {
  const { what, network: { authorities, remoteNodes } } = request;
  if (member.state === "failed" || member.state === "left") {
    // `waitsFor` makes the promote command wait, because an agent that restarts for an upgrade may briefly count as
    // failed.
    const reason = `Node ${member.name} has ${member.state}, and has to run to make its key. Start it first`;
    throw new CellError("UNAVAILABLE", `${what}: ${reason}.`, { data: { waitsFor: [reason] } });
  }
  if (member.isSelf) return await grant(request, authorities.rootStore.makeKey(), member.id);
  const agent = remoteNodes.agentOf(member.id);
  const publicKey = await agent.holderKey().catch((error: unknown) => {
    const { code, message } = toCellError(error);
    throw new CellError(code, `${what}: ${message}`, { cause: error });
  });
  const root = await grant(request, publicKey, member.id);
  // Send the list to the promoted node now: this node may be switched off as soon as the command ends.
  await authorities.sync.compare(agent);
  return root;
}

/** Makes the key of a node, or a recovery key, an authority and returns its id. */
export async function grant(request: PromotionRequest, publicKey: Uint8Array, node?: string): Promise<RootId> {
  const { what, signer, network: { authorities, identity } } = request;
  if (publicKey.length !== PUBLIC_KEY_BYTES || authorities.signedRoots.list.isRoot(nodeIdOf(publicKey))) {
    throw new CellError("INVALID_ARGUMENT", `${what}: expected a new public key of ${PUBLIC_KEY_BYTES} bytes`);
  }
  const signerNode = signer.id === authorities.own?.id ? identity.nodeId : undefined;
  assertTaken(what, authorities.signedRoots.add(await signer.grant({ publicKey, node, signerNode })));
  try {
    assertStored(what, authorities.rootStore);
  } finally {
    await authorities.sync.tellAll();
  }
  return nodeIdOf(publicKey);
}
