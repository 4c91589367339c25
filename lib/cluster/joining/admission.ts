import { CellError, SECOND, setBounded } from "../../base/mod.ts";
import { EVERY_NODE } from "../../host/home/mod.ts";
import { type Authority, isNodeId } from "../../net/identity/mod.ts";
import { type AdmissionContext, admit } from "./admit_node.ts";
import type { JoinAnswer, JoinRequest } from "../peer_api/mod.ts";
import { renewCertificate } from "./grant_certificate_renewal.ts";

/**
 * How long an admitted node's name is reserved until gossip brings its record. It is short because the join answer may
 * have been lost, and the same machine may retry with a new key.
 */
export const ARRIVAL_MS_MAX = 10 * SECOND;
/** The maximum number of names that this node reserves for newly admitted nodes. */
export const ARRIVING_MAX = 1024;

/** The dependencies of `Admission`. */
export interface AdmissionOptions extends Omit<AdmissionContext, "authority"> {
  /** Returns this node's authority key, or undefined if it is not an authority. */
  authority(): Authority | undefined;
  /** Returns the name in a node's certificate, or undefined for an unknown node. */
  nameOf(node: string): string | undefined;
  /** Names or ids of nodes whose agents may manage this one. */
  readonly managers: readonly string[];
}

/** Decides who becomes a member, whose certificate is renewed, and who may manage this node. */
export class Admission {
  /** Nodes that were let in a moment ago, by name. */
  readonly #arriving = new Map<string, { readonly id: string; readonly untilMs: number }>();

  constructor(private readonly options: AdmissionOptions) {}

  /**
   * Handles a join request. Throws like the function `admit`, or FAILED_PRECONDITION if this node is not an authority.
   */
  async admit(request: JoinRequest, address: string): Promise<JoinAnswer> {
    const authority = this.#authority(
      "joining",
      "it was demoted, or did not make the token. Make another: cell token create",
    );
    const ownerOfName = (name: string) => this.options.ownerOfName(name) ?? this.#arrivingAs(name);
    const onAdmitted = (name: string, id: string): void => {
      this.#reserve(name, id);
      this.options.onAdmitted?.(name, id);
    };
    return await admit(request, address, { ...this.options, authority, ownerOfName, onAdmitted });
  }

  /**
   * Renews the caller's certificate. Throws like `renewCertificate`, or FAILED_PRECONDITION if this node is not an
   * authority.
   */
  async renew(request: Uint8Array, caller: string): Promise<string> {
    const authority = this.#authority("renewing a certificate", "ask one that does");
    return await renewCertificate(authority, request, { id: caller, name: this.options.nameOf(caller) });
  }

  isManager(node: string): boolean {
    const { managers } = this.options;
    if (managers.includes(EVERY_NODE) || managers.includes(node)) return true;
    const name = this.options.nameOf(node);
    // A name that looks like a node id never matches, so a node cannot pose as a manager by its name.
    return name !== undefined && !isNodeId(name) && managers.includes(name);
  }

  #authority(what: string, advice: string): Authority {
    const authority = this.options.authority();
    if (authority !== undefined) return authority;
    throw new CellError("FAILED_PRECONDITION", `${what}: this node does not hold the authority's key; ${advice}`);
  }

  #arrivingAs(name: string): string | undefined {
    const arriving = this.#arriving.get(name);
    if (arriving === undefined || performance.now() >= arriving.untilMs) return undefined;
    // The reservation ends once the node's record has arrived, or if the node has been removed.
    const { nameOf, isRevoked } = this.options;
    return nameOf(arriving.id) === undefined && !isRevoked(arriving.id) ? arriving.id : undefined;
  }

  #reserve(name: string, id: string): void {
    setBounded(this.#arriving, name, { id, untilMs: performance.now() + ARRIVAL_MS_MAX }, ARRIVING_MAX);
  }
}
