import type { Link } from "../../net/mod.ts";
import { type GoawayReason, writeGoaway } from "../../net/wire/mod.ts";
import { DEFAULT_LIMITS } from "../../rpc/mod.ts";

/**
 * Refuses a client with a goaway whose call id 0 means that no call has started. The link stays open until the client's
 * first frame, because a client whose connect fails would never read the reason.
 */
export function refuse(client: Link, reason: GoawayReason, message: string): void {
  writeGoaway(client.writer, 0, reason, message);
  client.commit();
  const close = (): void => client.close();
  const timer = setTimeout(close, DEFAULT_LIMITS.handshakeMs).unref();
  const onClose = (): void => clearTimeout(timer);
  client.start({ onFrame: close, onOversized: close, onViolation: close, onWritable: () => {}, onClose }, 0);
}
