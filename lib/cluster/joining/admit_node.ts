import { CellError } from "../../base/mod.ts";
import {
  type Authority,
  type NodeId,
  nodeIdOf,
  readNodeRequest,
  SECRET_BYTES,
  shortId,
} from "../../net/identity/mod.ts";
import { numbered } from "./numbered_node_name.ts";
import { type JoinAnswer, type JoinRequest, KNOWS_ROOTS } from "../peer_api/mod.ts";
import type { Tokens } from "./tokens.ts";
import type { InvalidTokenLog } from "./invalid_token_log.ts";

/** Nodes that a new member is told to gossip with. */
const CONTACTS_MAX = 8;

/** What letting somebody in needs. */
export interface AdmissionContext {
  readonly authority: Authority;
  readonly tokens: Tokens;
  readonly invalidTokens: Pick<InvalidTokenLog, "add">;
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
export async function admit(
  { secret: shown, request }: JoinRequest,
  address: string,
  context: AdmissionContext,
): Promise<JoinAnswer> {
  const knowsRoots = shown.length === SECRET_BYTES + 1 && shown.at(-1) === KNOWS_ROOTS;
  const secret = knowsRoots ? shown.subarray(0, SECRET_BYTES) : shown;
  try {
    context.tokens.assertRight(secret);
  } catch (error) {
    context.invalidTokens.add(address);
    throw error;
  }
  const { publicKey, name } = readNodeRequest(request);
  const id = nodeIdOf(publicKey);
  if (!knowsRoots && context.hasSeveralRoots?.()) {
    const why =
      "this cluster has several holders, and this machine's cell knows one only. Install the version of the others.";
    throw new CellError("FAILED_PRECONDITION", `joining as ${name}: ${why}`, { data: { needsRoots: true } });
  }
  assertAdmissible(id, name, context);
  context.tokens.redeem(secret);
  context.onAdmitted?.(name, id);
  const { certificatePem } = await context.authority.issueNode(request, Date.now());
  context.log(`node ${id} (${name}) joined from ${address}`);
  return {
    certificate: certificatePem,
    authority: context.authority.certificatePem,
    gossipKeys: context.gossipKeys(),
    contacts: context.contacts().slice(0, CONTACTS_MAX),
  };
}

function assertAdmissible(id: NodeId, name: string, context: AdmissionContext): void {
  if (context.isRevoked(id)) {
    throw new CellError("PERMISSION_DENIED", `joining as ${name}: node ${shortId(id)} was removed from this cluster`);
  }
  const owner = context.ownerOfName(name);
  if (owner === undefined || owner === id) return;
  let number = 2;
  while (context.ownerOfName(numbered(name, number)) !== undefined) number++;
  throw new CellError(
    "ALREADY_EXISTS",
    `joining as ${name}: node ${shortId(owner)} has this name. Give this machine another one: id in its node.toml, ` +
      `then cell restart nucleus. If this machine replaces that node, run on a member: cell members remove ${name}`,
    { data: { free: numbered(name, number) } },
  );
}
