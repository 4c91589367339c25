/**
 * Collects the findings of this node; `lib/service/findings` says what follows from them. `node_findings.ts` lists the
 * sources. Those here look at the states of services, programs, sandboxes, roles, `node.toml` and the disks. The
 * network, certificates, data and events create their findings themselves.
 *
 * `verification_service.ts` answers a deploy that verifies its result. It shares two sources with the findings: the
 * recent crashes (`crash_reports.ts`), and the data that images have written outside of their volumes
 * (`unsaved_data_findings.ts`).
 *
 * A gateway waits only one second for the answer, so each source that asks another process has a shorter timeout.
 */
export { hasFullDisk } from "./disk_findings.ts";
export { askGatewayListener, askGatewayRequests } from "./gateway_requests.ts";
export { VerificationService } from "./verification_service.ts";
export { machineUsage } from "./machine_usage.ts";
export { measureFolder } from "./measure_folder.ts";
export { type AgentSource, NodeFindings } from "./node_findings.ts";
export { assertNetworkStarts } from "./setting_findings.ts";
export { UnsavedDataFindings } from "./unsaved_data_findings.ts";
