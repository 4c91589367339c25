/**
 * The DHT role's part of federation (see `lib/service/federation` for an overview). It publishes records for the
 * cluster's public services, and relays other clusters' connections to their instances. It is loaded when the first
 * service declares itself public.
 */
export { assertAuthorityHasRole, PublicServices } from "./public_services.ts";
