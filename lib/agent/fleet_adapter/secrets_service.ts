import type { KeepAnswer, SecretsApi, SecretStatus } from "../../service/agent_api/mod.ts";
import type { Reader } from "../../cluster/fleet/artifacts/mod.ts";
import type { DesiredStateEditor, Fleet } from "../../cluster/fleet/mod.ts";
import { assertUserServiceName } from "../../host/home/mod.ts";
import type { FleetArtifacts } from "./fleet_artifacts.ts";

/** The parts of the agent that secrets pass through. */
export interface SecretsParts {
  readonly fleet: Fleet;
  readonly editor: DesiredStateEditor;
  readonly artifacts: FleetArtifacts;
}

/** Answers the agent's methods for secrets. */
export class SecretsService implements SecretsApi {
  constructor(private readonly parts: SecretsParts) {}

  async setSecret(service: string, name: string, value: string | null): Promise<KeepAnswer | null> {
    assertUserServiceName(service);
    const { fleet, editor, artifacts } = this.parts;
    await fleet.opened(`changing a secret of ${service}`);
    const secret = { name, value: value ?? undefined };
    const setAside = () => artifacts.manager.settings.setWaiting(service, secret);
    return await editor.amend(
      service,
      { name, isRemoved: value === null },
      (current, atMs) => artifacts.change(current, { before: current, secret: { ...secret, atMs } }),
      setAside,
    );
  }

  async secrets(service: string): Promise<SecretStatus[]> {
    assertUserServiceName(service);
    const { fleet, artifacts } = this.parts;
    // Names and readers are no secret, so the records of any writer count here.
    const release = (await fleet.informed())?.core.plan(service)?.releases[0];
    const secrets = await artifacts.manager.settings.secretsOf(service, release && { ...release, service });
    const nodes = fleet.nodes();
    // A machine keeps its key when it founds a cluster, and gets another id.
    const memberOf = ({ id, sealKey }: Reader) =>
      nodes.find((node) =>
        node.id === id || (node.spec !== undefined && Buffer.compare(node.spec.sealKey, sealKey) === 0)
      );
    return secrets.map(({ name, setAtMs, setBy, readers }) => ({
      name,
      setAt: new Date(setAtMs),
      setBy,
      readers: [...new Set(readers.flatMap((reader) => memberOf(reader)?.name ?? []))].sort(),
      exposedTo: readers.filter((reader) => memberOf(reader) === undefined).map(({ name }) => name).sort(),
    }));
  }
}
