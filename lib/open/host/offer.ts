import type { PublicKey } from "../../registry/mod.ts";

/** An author's service that this machine answers for. */
export interface Offer {
  readonly authority: PublicKey;
  /** The name in the author's history. */
  readonly service: string;
  /** The name of the deployed service that gets the calls. */
  readonly localService: string;
}

/** Returns `ed25519:KEY/SERVICE`. */
export function openNameOf({ authority, service }: Pick<Offer, "authority" | "service">): string {
  return `${authority}/${service}`;
}

/** The key in the DHT under which the hosts of `ed25519:KEY/SERVICE` announce their ports. */
export function announcedKeyOf(name: string): string {
  return `open:${name}`;
}
