import { endingIn } from "../../base/mod.ts";
import type { InstanceStatus, ServiceStatus } from "../../service/agent_api/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import type { InstanceView, ServiceView } from "../core/mod.ts";
import { headlineOf, programReason } from "../crash_log/mod.ts";
import type { StoredService } from "../../state/mod.ts";

/** The fields of an instance's status that do not come from the core. */
type InstanceFacts = Pick<InstanceStatus, "load" | "uptimeMs">;

/** One instance, as callers of the agent see it. */
export function instanceStatus(view: InstanceView, facts: InstanceFacts): InstanceStatus {
  const { id, release, species, pid, state, reason, restarts } = view;
  // The core also has the counts from the pings of a trial, which may end before the next heartbeat.
  const counts = view.load && { calls: view.load.calls, errors: view.load.errors };
  return {
    service: id.service,
    instance: formatInstanceId(id),
    number: id.number,
    release,
    species,
    pid: pid ?? null,
    state,
    reason: reason ?? null,
    restarts,
    ...facts,
    load: facts.load && { ...facts.load, ...counts },
  };
}

/** One service, as callers of the agent see it. */
export function serviceStatus(
  stored: StoredService,
  view: Pick<ServiceView, "state" | "failure" | "up">,
): ServiceStatus {
  const { name, replicas, minReplicas, maxReplicas, idleMs, releases } = stored;
  return {
    name,
    state: view.state,
    reason: view.failure ?? null,
    replicas,
    minReplicas: Math.min(minReplicas, replicas),
    maxReplicas: maxReplicas ?? null,
    idleMs,
    up: view.up,
    releases: releases.map(({ number, species, package: sha256, role, createdAt, marks }) => ({
      number: marks.kept?.number ?? number,
      species,
      package: sha256,
      role,
      createdAt,
    })),
  };
}

/** Adds the headline of an exited instance's last error to its `reason`. */
export function withError(status: InstanceStatus): InstanceStatus {
  const { instance, reason } = status;
  if (reason === null) return status;
  const headline = headlineOf(instance, endingIn(reason));
  return headline === undefined
    ? status
    : { ...status, reason: programReason(reason, headline) ?? `${reason}: ${headline}` };
}
