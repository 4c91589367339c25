/** A public listening socket whose certificates can change. */
export { type PortHandlers, PublicPort, type ServedCertificate } from "./public_port.ts";
