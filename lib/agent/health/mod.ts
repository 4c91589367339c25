/**
 * Finds the problems that `cell health` reports although all instances are up: a full or read-only disk, installed code
 * without a sandbox, a program that fails its health check or listens beyond loopback, a member of the store without a
 * majority, and a gateway with a closed listener or behind a proxy without tokens. The last two are read from the
 * warnings in a role's own status (`role_warnings.ts`).
 */
export { GatewayProblems } from "./gateway_problems.ts";
export { diskProblems, hasFullDisk } from "./disk_problems.ts";
export { storeProblems } from "./store_quorum_problems.ts";
export { unsandboxedInstalls } from "./unsandboxed_installs.ts";
export { programProblems } from "./program_problems.ts";
