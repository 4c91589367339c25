/** The prefixes that links, tunnels and RPC connections each add when they pass on the loss of a connection. */
const LOSS_PREFIXES = /^(?:(?:the connection to \S+ was lost|the connection is lost|the caller is gone): )+/;

/** Returns the original reason in the message of a lost connection, so that an error states the loss only once. */
export function lossReason(message: string): string {
  return message.replace(LOSS_PREFIXES, "");
}
