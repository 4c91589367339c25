/**
 * Collects the findings of this node; `lib/service/findings` says what follows from them. `node_findings.ts` lists the
 * sources. Those here look at the states of services, programs, sandboxes, roles, `node.toml` and the disks. The
 * network, certificates, data and events create their findings themselves.
 *
 * A gateway waits only one second for the answer, so each source that asks another process has a shorter timeout.
 */
export { hasFullDisk } from "./disk_findings.ts";
export { askGatewayRequests } from "./gateway_requests.ts";
export { machineUsage } from "./machine_usage.ts";
export { NodeFindings } from "./node_findings.ts";
export { assertNetworkStarts } from "./setting_findings.ts";
