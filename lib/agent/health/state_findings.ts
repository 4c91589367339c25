import type { InstanceStatus, NetworkCondition, ServiceStatus } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";

/** Finds the services, and a network, that differ from the desired state. Having left the cluster is no finding. */
export function stateFindings(
  services: readonly ServiceStatus[],
  instances: readonly InstanceStatus[],
  { state, problem }: Pick<NetworkCondition, "state" | "problem">,
): KnownFinding[] {
  const findings = services.flatMap((service) => serviceFindings(service, instances));
  return problem === null || state === "left" ? findings : [...findings, { code: "network-off", text: problem }];
}

function serviceFindings(
  { name, state, reason, up, replicas }: ServiceStatus,
  instances: readonly InstanceStatus[],
): KnownFinding[] {
  if (state === "up" || state === "idle" || state === "stopped") return [];
  const ofInstances = instances.filter(({ service }) => service === name).flatMap(instanceFindings);
  const count = replicas === 0 ? "" : `, ${up} of ${replicas} up`;
  const text = `${name} is ${state}${count}${ofInstances.length === 0 ? because(reason) : ""}`;
  return [{ code: `service-${state}`, service: name, text }, ...ofInstances];
}

function instanceFindings({ service, instance, state, reason }: InstanceStatus): KnownFinding[] {
  if (state !== "degraded" && state !== "down" && state !== "crash-looping") return [];
  const text = `${instance} is ${state}${because(reason)}`;
  return [{ code: `instance-${state}`, service, subject: instance, text, ...reason !== null && { reason } }];
}

function because(reason: string | null): string {
  return reason === null ? "" : `: ${reason}`;
}
