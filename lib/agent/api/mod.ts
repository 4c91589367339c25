/**
 * The handlers of the agent's RPC methods, whose schema is in `lib/service/agent_api`.
 *
 * `AgentService` answers commands and workers about the services of this node. `RegistryInstallService` installs
 * packages of the registry, `ScalingService` answers the methods about scaling by load, and `ServiceTrustService` tells
 * the store which callers are untrusted. Every other method is answered by the part that does its work, such as
 * `lib/agent/orchestration` or `lib/agent/tasks`. `lib/agent/daemon` puts them together.
 */
export { type AgentProcess, AgentService } from "./agent_service.ts";
export { RegistryInstallService } from "./registry_install_service.ts";
export { ScalingService } from "./scaling_service.ts";
export { ServiceTrustService } from "./service_trust_service.ts";
