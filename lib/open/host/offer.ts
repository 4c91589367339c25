import type { PublicKey } from "../../registry/mod.ts";

/** An author's service that this machine answers for. */
export interface Offer {
  readonly authority: PublicKey;
  /** The name in the author's history. */
  readonly service: string;
  /** The name of the deployed service that gets the calls. */
  readonly localService: string;
}
