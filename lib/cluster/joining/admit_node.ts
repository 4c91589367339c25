import { CellError } from "../../base/mod.ts";
import {
  type Authority,
  type NodeId,
  nodeIdOf,
  readNodeRequest,
  SECRET_BYTES,
  shortId,
} from "../../net/identity/mod.ts";
import { numbered } from "./numbered_name.ts";
import { type JoinAnswer, type JoinRequest, KNOWS_ROOTS } from "../peer_api/mod.ts";
import type { Tokens } from "./tokens.ts";
import type { WrongTokens } from "./invalid_token_log.ts";

/** Nodes that a new member is told to gossip with. */
const CONTACTS_MAX = 8;

/** What letting somebody in needs. */
export interface Door {
  readonly authority: Authority;
  readonly tokens: Tokens;
  readonly wrongTokens: Pick<WrongTokens, "add">;
  isRevoked(node: NodeId): boolean;
  /** The id of the living member that has this name; undefined when none has. */
  ownerOfName(name: string): NodeId | undefined;
  /** The keys of datagrams, encoded. */
  gossipKeys(): Uint8Array;
  /** Whether the founder is not the only root. @default it is */
  hasSeveralRoots?(): boolean;
  /** HOST:PORT of nodes that gossip. */
  contacts(): string[];
  /** A node of this name is being let in. */
  onAdmitted?(name: string, id: NodeId): void;
  log(line: string): void;
}

/**
 * Makes a machine a member if its token admits it. `address` is where it calls from, without port. The token comes first: a
 * machine without a right one learns nothing else, and causes no more work than two hashes.
 *
 * Throws PERMISSION_DENIED as tokens do, INVALID_ARGUMENT for what is no request, ALREADY_EXISTS for a name that another
 * member has, with one that is `free`, FAILED_PRECONDITION with `needsRoots` for a machine that has not said KNOWS_ROOTS.
 */
export async function admit({ secret: shown, request }: JoinRequest, address: string, door: Door): Promise<JoinAnswer> {
  const knowsRoots = shown.length === SECRET_BYTES + 1 && shown.at(-1) === KNOWS_ROOTS;
  const secret = knowsRoots ? shown.subarray(0, SECRET_BYTES) : shown;
  try {
    door.tokens.assertRight(secret);
  } catch (error) {
    door.wrongTokens.add(address);
    throw error;
  }
  const { publicKey, name } = readNodeRequest(request);
  const id = nodeIdOf(publicKey);
  if (!knowsRoots && door.hasSeveralRoots?.()) {
    const why =
      "this cluster has several holders, and this machine's cell knows one only. Install the version of the others.";
    throw new CellError("FAILED_PRECONDITION", `joining as ${name}: ${why}`, { data: { needsRoots: true } });
  }
  assertAdmissible(id, name, door);
  door.tokens.redeem(secret);
  door.onAdmitted?.(name, id);
  const { certificatePem } = await door.authority.issueNode(request, Date.now());
  door.log(`node ${id} (${name}) joined from ${address}`);
  return {
    certificate: certificatePem,
    authority: door.authority.certificatePem,
    gossipKeys: door.gossipKeys(),
    contacts: door.contacts().slice(0, CONTACTS_MAX),
  };
}

function assertAdmissible(id: NodeId, name: string, door: Door): void {
  if (door.isRevoked(id)) {
    throw new CellError("PERMISSION_DENIED", `joining as ${name}: node ${shortId(id)} was removed from this cluster`);
  }
  const owner = door.ownerOfName(name);
  if (owner === undefined || owner === id) return;
  let number = 2;
  while (door.ownerOfName(numbered(name, number)) !== undefined) number++;
  throw new CellError(
    "ALREADY_EXISTS",
    `joining as ${name}: node ${shortId(owner)} has this name. Give this machine another one: id in its node.toml, ` +
      `then cell restart nucleus. If this machine replaces that node, run on a member: cell members remove ${name}`,
    { data: { free: numbered(name, number) } },
  );
}
