/**
 * The records of claims to public TCP ports. They are extensions, because Cell 0.2.0 would take a site record for a host and
 * order its certificate. One statement has all ports of a service, so that they need only one of the node's slots.
 */
import { ByteReader, ByteWriter, ifWellFormed } from "../../base/mod.ts";
import { serviceName } from "./field_codec.ts";
import type { ExtensionType } from "./extensions.ts";
import type { FleetCore } from "./fleet_core.ts";
import type { SiteClaim } from "./record_types.ts";
import { type DatedClaim, isStanding, portClaim, portOf, SiteOwners } from "./site_claims.ts";

/** The key is the service. The payload is a count, and then the number, the time and `isKept` of each port. */
export const PORT_CLAIMS: ExtensionType = { name: "public-ports", version: 1, signers: "managers" };
/** So many fit into a payload. Only a service with four different releases at once could have more. */
const PORTS_MAX = 56;

type Core = Pick<FleetCore, "self" | "context" | "extensions">;

/** Like `recordedClaims`, for ports. */
export function recordedPortClaims({ context, extensions }: Core): DatedClaim[] {
  return extensions.read(PORT_CLAIMS).filter(({ writer }) => context.membership.has(writer))
    .flatMap(({ body, writer }) =>
      readClaims(body.key, body.payload).filter((claim) => isStanding(claim, writer, context))
    );
}

/** Like `publishClaims`, for ports. */
export function publishPortClaims(claims: readonly SiteClaim[], core: Core, wallMs: number): void {
  const { self, extensions } = core;
  const said = extensions.read(PORT_CLAIMS).filter(({ writer }) => writer === self.id).map(({ body }) => body);
  const before = said.flatMap(({ key, payload }) => readClaims(key, payload));
  const owners = new SiteOwners(recordedPortClaims(core));
  const payloads = new Map<string, Uint8Array>();
  for (const [service, all] of Map.groupBy(claims, ({ service }) => service)) {
    const own = all.slice(0, PORTS_MAX);
    const payload = new ByteWriter().uint8(own.length);
    for (const claim of own) {
      const sinceMs = before.find((one) => one.service === service && one.host === claim.host)?.sinceMs;
      payload.uint16(portOf(claim)!).uint48(sinceMs ?? owners.sinceMsOf(claim, wallMs)).uint8(Number(claim.isKept));
    }
    payloads.set(service, payload.finish());
  }
  // Without a free slot the port stays closed, which the deploy reports. The node's hosts must not suffer from it.
  extensions.writeOnly(PORT_CLAIMS, payloads);
}

function readClaims(service: string, payload: Uint8Array): DatedClaim[] {
  const reader = new ByteReader(payload);
  const readClaim = (): DatedClaim => ({
    ...portClaim(serviceName(service), reader.uint16("the port")),
    sinceMs: reader.uint48("the time"),
    isKept: reader.uint8("the flag") === 1,
  });
  const claims = ifWellFormed(() => Array.from({ length: reader.uint8("the count") }, readClaim)) ?? [];
  return claims.filter((claim) => portOf(claim) !== undefined);
}
