import { isLocalName, isPrivateAddress } from "../../base/mod.ts";

/** The endings that home and office networks use, although no standard reserves them (RFC 6762, appendix G). */
const CUSTOMARY_LOCAL_NAME = /\.(?:lan|home|corp|intranet|private|localdomain)$/;

/** Whether a host has a meaning only within a private network. A public IP address has one for everybody. */
export function isPrivateName(host: string): boolean {
  return /^[\d.]+$/.test(host) ? isPrivateAddress(host) : isLocalName(host) || CUSTOMARY_LOCAL_NAME.test(host);
}
