/** The reasons for which `cell backup --to` is refused. */
import { CellError, tooOldFor } from "../../base/mod.ts";
import { EARLIER_BACKUP_KEYS_MAX } from "../../cluster/peer_api/mod.ts";
import { KEY_LENGTH_MIN } from "../../data/backup/mod.ts";
import { BACKUP_KEY_SECRET } from "../../package/mod.ts";
import type { WriterKeys } from "../../service/agent_api/mod.ts";
import { announcementOf } from "./announcement.ts";
import { isRecent } from "./node_versions.ts";
import { ClusterKey, type Place, type PlaceAccess } from "./place/mod.ts";
import { ownBackupKeys, type SurveyedNode } from "./writer/mod.ts";

/** Only an authority may write the backup, and only while no other live node does. */
export async function assertMayWrite({ cluster, fleet }: SurveyedNode): Promise<void> {
  await cluster.identity();
  await fleet.informed();
  const announced = announcementOf(fleet)?.node;
  const other = announced === undefined || announced === fleet.view?.self.id ? undefined : fleet.view?.node(announced);
  if (other?.isLive) throw writtenElsewhere(other.name);
  if (cluster.isAlone || cluster.network?.authorities.own !== undefined) return;
  const why = "a node restored from its backup could not admit other machines";
  const advice = "Run the command on an authority: see cell members holders";
  throw new CellError("FAILED_PRECONDITION", `${cluster.name} is no authority, so ${why}. ${advice}`);
}

/** A place with a backup is accepted only from the same cluster, and with the same key. */
export async function assertUsable({ cluster }: SurveyedNode, place: Place): Promise<void> {
  const generation = await place.newestGeneration();
  if (generation === undefined) return;
  const newest = generation.keyId === place.cluster.key.id ? (await place.states()).at(-1) : undefined;
  const { clusterId } = (await cluster.identity()).node;
  if (newest !== undefined && (await place.readState(newest)).cluster === clusterId) return;
  const advice = `cell restore brings it back. If it is this cluster's, give its key as ` +
    `${BACKUP_KEY_SECRET} to go on with it. Otherwise name another place`;
  throw new CellError("ALREADY_EXISTS", `the place has the backup of a cluster already. ${advice}`);
}

/** The key of a service's own backup lies on the nodes, and so must not open the authority. */
export async function assertOwnKey(node: SurveyedNode, { secret }: WriterKeys): Promise<void> {
  for (const [service, key] of ownBackupKeys(node)) {
    if (key.trim().length < KEY_LENGTH_MIN || (await ClusterKey.derive(key)).writerKeys.secret !== secret) continue;
    const advice = `Unset ${BACKUP_KEY_SECRET}, or give the cluster a key of its own`;
    throw new CellError(
      "INVALID_ARGUMENT",
      `the key is that of the backup of ${service}, which the nodes store. ${advice}`,
    );
  }
}

/**
 * Returns the earlier secrets of a place that goes on under other keys. Throws FAILED_PRECONDITION while a node would not
 * understand them.
 */
export async function secretsBefore({ cluster, fleet }: SurveyedNode, before: PlaceAccess): Promise<string[]> {
  const isOld = ({ id }: { id: string }): boolean => fleet.view?.node(id)?.spec !== undefined && !isRecent(fleet, id);
  const old = (await cluster.overview.members()).find((member) => member.state !== "left" && isOld(member));
  if (old !== undefined) {
    throw new CellError("FAILED_PRECONDITION", `${old.name} ${tooOldFor("a change of the key")}. Run cell upgrade`);
  }
  const secrets = [before.keys.secret, ...before.earlierSecrets ?? []];
  if (secrets.length <= EARLIER_BACKUP_KEYS_MAX) return secrets;
  throw new CellError(
    "FAILED_PRECONDITION",
    `the place has had ${secrets.length} keys. A further one needs a new place`,
  );
}

/** The error of a command that belongs on the writer. */
export function writtenElsewhere(node: string): CellError {
  return new CellError("FAILED_PRECONDITION", `${node} writes the cluster's backup. Run the command there`);
}
