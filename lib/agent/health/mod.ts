/**
 * Finds the problems that `cell health` reports although all instances are up: a full or read-only disk, installed code
 * without a sandbox, a member of the store without a majority, and listeners that the gateway could not open. The last two are
 * read from the warnings in a role's own status (`role_warnings.ts`).
 */
export { ClosedGatewayPorts } from "./closed_gateway_ports.ts";
export { diskProblems } from "./disk_problems.ts";
export { storeProblems } from "./store_quorum_problems.ts";
export { unsandboxedInstalls } from "./unsandboxed_installs.ts";
