import { CellError } from "../../base/mod.ts";
import { type Authority, nodeIdOf, readNodeRequest, shortId } from "../../net/identity/mod.ts";

/** The member that asks for a new certificate. */
export interface Renewing {
  readonly id: string;
  /** The name in the member's certificate; undefined until its record has arrived. */
  readonly name: string | undefined;
}

/**
 * Issues a new certificate to a member, only for its existing key and name, because managers are identified by name.
 * Throws PERMISSION_DENIED for a different key or name, and UNAVAILABLE while the member's name is unknown.
 */
export async function renewCertificate(authority: Authority, request: Uint8Array, caller: Renewing): Promise<string> {
  const { publicKey, name } = readNodeRequest(request);
  if (nodeIdOf(publicKey) !== caller.id) {
    throw new CellError("PERMISSION_DENIED", "renewing a certificate: a node gets one for its own key only");
  }
  if (caller.name === undefined) {
    throw new CellError(
      "UNAVAILABLE",
      `renewing a certificate: nothing is known here of node ${shortId(caller.id)} yet. Ask again.`,
      { retryable: true },
    );
  }
  if (name !== caller.name) {
    throw new CellError(
      "PERMISSION_DENIED",
      `renewing a certificate: node ${shortId(caller.id)} is called ${caller.name} and asks for one as ` +
        `${JSON.stringify(name.slice(0, 64))}. A node that is to have another name joins anew.`,
    );
  }
  return (await authority.issueNode(request, Date.now())).certificatePem;
}
