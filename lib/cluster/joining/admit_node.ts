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

/** The maximum number of gossip contacts given to a new member. */
const CONTACTS_MAX = 8;

/** The dependencies of `admit`. */
export interface AdmissionContext {
  readonly authority: Authority;
  readonly tokens: Tokens;
  readonly invalidTokens: Pick<InvalidTokenLog, "add">;
  isRevoked(node: NodeId): boolean;
  /** The id of the living member that has this name; undefined when none has. */
  ownerOfName(name: string): NodeId | undefined;
  /** Returns the encoded keys that encrypt gossip datagrams. */
  gossipKeys(): Uint8Array;
  /** Reports whether the cluster has root keys other than the founder's. @default false */
  hasSeveralRoots?(): boolean;
  /** Returns the HOST:PORT gossip addresses of members. */
  contacts(): string[];
  /** Prepares this node's services for another member. The result is disposed of after the join. Throws to refuse it. */
  beforeJoin?(): Promise<Disposable | undefined>;
  /** Called when a node is admitted under `name`. */
  onAdmitted?(name: string, id: NodeId): void;
  log(line: string): void;
}

/**
 * Admits a machine to the cluster if its token is valid. `address` is the caller's host, without a port. The token is
 * checked first, so a machine with an invalid token learns nothing else and costs only two hashes.
 *
 * Throws PERMISSION_DENIED for an invalid token; INVALID_ARGUMENT for a malformed request; ALREADY_EXISTS, with a
 * `free` name, if another member has the name; FAILED_PRECONDITION, with `needsRoots`, if the machine has to send
 * KNOWS_ROOTS and did not. Also throws like `beforeJoin`, which leaves the token unused.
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
      "this cluster has several authorities, and this machine's cell knows one only. Install the version of the others.";
    throw new CellError("FAILED_PRECONDITION", `joining as ${name}: ${why}`, { data: { needsRoots: true } });
  }
  using _prepared = await context.beforeJoin?.();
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
