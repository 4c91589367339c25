import { currentCall } from "../../rpc/mod.ts";

/** The address that the running call comes from, without port. Empty where it has none. */
export function callerHost(): string {
  const { peer } = currentCall()!;
  return peer.kind === "process" ? "" : peer.address.slice(0, peer.address.lastIndexOf(":"));
}
