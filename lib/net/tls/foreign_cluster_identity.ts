import { CellError, formatPublicKey, orElse } from "../../base/mod.ts";
import {
  createPinnedTrust,
  fingerprintOf,
  readCertificate,
  type Trust,
  type VerifiedIdentity,
} from "../identity/mod.ts";
import { type PresentedCertificates, verifyPresented } from "./peer_certificate.ts";

/** Whether instances of the cluster with this key ("ed25519:...") may connect. */
export type AdmitsCluster = (clusterKey: string) => boolean;

/**
 * Verifies a client of another cluster, whose chain ends with its CA certificate. Returns undefined if the chain has
 * none, or has this cluster's. The service is named `SERVICE@KEY`, so that it cannot be mistaken for a local one.
 * Throws UNAUTHENTICATED if the cluster is not admitted, and like `verifyIdentity`.
 */
export function foreignIdentity(
  shown: PresentedCertificates,
  own: Trust,
  admits: AdmitsCluster,
  address: string,
): VerifiedIdentity & { readonly clusterKey: string } | undefined {
  const der = shown.chain().at(-1);
  const authority = der && orElse(() => authorityIn(der), undefined);
  if (der === undefined || authority === undefined) return undefined;
  if (Buffer.compare(authority, own.caCertificate.publicKey) === 0) return undefined;
  const clusterKey = formatPublicKey(authority);
  if (!admits(clusterKey)) {
    throw new CellError(
      "UNAUTHENTICATED",
      `accepting a connection of ${address}: its cluster is not let in. If that is wrong, add "${clusterKey}" to ` +
        "[cell.access] allow in the cell.toml of the service, and deploy or run it again.",
    );
  }
  const identity = verifyPresented(shown, createPinnedTrust(der, fingerprintOf(authority)), address);
  return { ...identity, service: `${identity.service}@${clusterKey}`, clusterKey };
}

/** Returns the public key if `der` is a founder's CA certificate. Unlike a grant, that has no URI. */
function authorityIn(der: Uint8Array): Uint8Array | undefined {
  const { isIssuer, pathLength, uri, publicKey } = readCertificate(der);
  return isIssuer && pathLength !== 0 && uri === undefined ? publicKey : undefined;
}
