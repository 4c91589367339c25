/** This machine as a host of the open network. */
export { hostKey, hostKeyText } from "./host_key.ts";
export type { Offer } from "./offer.ts";
