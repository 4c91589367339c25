/**
 * The handlers of the agent's RPC methods, whose schema is in `lib/service/agent_api`.
 *
 * `AgentService` answers commands and workers about the services of this node. `RegistryInstallService` installs packages of the
 * registry, `ScalingService` answers the methods about scaling by load, and `ServiceTrustService` tells the store which callers
 * are untrusted. The methods that concern only kept services, bridges or events are answered in `lib/agent/fleet_adapter`,
 * `lib/agent/socket_bridge` and `lib/agent/daemon`.
 */
export { AgentService } from "./agent_service.ts";
export { RegistryInstallService } from "./registry_install_service.ts";
export { ScalingService } from "./scaling_service.ts";
export { ServiceTrustService } from "./service_trust_service.ts";
