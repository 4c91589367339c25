/**
 * Bundles: files that carry the messages between two agents when no link can, because the round trip takes minutes or
 * the carrier is a USB stick.
 *
 * **No second protocol.** A bundle has the messages of a link: offers of the fleet's records, declarations of handlers,
 * archives of packages, sealed settings, revocations and certificates. Each is checked as on a link. A link asks what the
 * other node lacks; a bundle instead carries a summary of what its sender has, and the next bundle back leaves that out
 * (`peer_summaries.ts`). So a lost bundle costs only time, and only the receiver's summary marks a part as delivered.
 *
 * **Events** are the exception, because their order counts and the sender must delete them. `lib/events` numbers them, and
 * keeps them until a bundle back acknowledges them.
 *
 * **The file** (`bundle_file.ts`) has a signed header with a key that only the receiver can unwrap, and then compressed,
 * encrypted frames. An import reads all of it before it applies any part.
 *
 * **Invariants.** An import is idempotent, and an older bundle undoes nothing of a newer one. A release's records travel
 * only with or after its package and settings, so that the receiver never waits for a package that no link can bring.
 *
 * **Turned down:** the Bundle Protocol (RFC 9171), which routes over many hops and needs a daemon on each; and splitting
 * one package over several bundles, which needs a store of pieces on the receiver.
 */
export { BundleService } from "./bundle_service.ts";
