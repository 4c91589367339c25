import { type Directory, type Endpoint, type KeptCanary, nodeOf, speciesToReach } from "../../rpc/routing/mod.ts";

/**
 * The instances that a client of `species` may be connected to. Wakes that species if it sleeps. A canary would get all calls of
 * the connection, so it is returned only if no other instance runs. Throws as `Directory.find`.
 */
export async function instancesForConnection(
  directory: Directory,
  service: string,
  species: string | undefined,
): Promise<Endpoint[]> {
  const kept = directory.keptSpecies?.(service);
  const listed = await directory.find(service, kept?.canary === undefined ? "near" : "everywhere");
  const needed = speciesToReach(listed, species, kept);
  const own = listed.filter((endpoint) => needed.includes(endpoint.species!));
  if (needed.length > 0 && own.every(({ isSilent }) => isSilent)) {
    // If the needed API version already has listed instances, ignore a failure to wake another. Their nodes are silent,
    // but the instances may still answer.
    const woken = await directory.wake?.(service, needed.at(-1)!).catch((error) =>
      own.length > 0 ? [] : Promise.reject(error)
    ) ?? [];
    return own.length + woken.length > 0 ? [...own, ...woken] : listed;
  }
  const found = needed.length > 0 ? own : listed;
  if (kept?.canary === undefined) return found;
  const canaries = canariesAmong(listed, kept.canary);
  const others = found.filter((endpoint) => !canaries.includes(endpoint));
  return others.length === 0 ? canaries : others;
}

/**
 * Returns the canary's instances among `found`. Such an instance has the canary's API version (species), and either
 * runs beside an instance of the replaced release, or has the newest release on the canary's node.
 */
function canariesAmong(found: readonly Endpoint[], { species, replaces, release, node }: KeptCanary): Endpoint[] {
  return found.filter((endpoint) => {
    if (endpoint.species !== species) return false;
    const beside = found.filter((other) => nodeOf(other) === nodeOf(endpoint));
    if (beside.some((other) => other.species === replaces && other.release! < endpoint.release!)) return true;
    return nodeOf(endpoint) === `${node}/` && endpoint.release! >= release &&
      beside.every((other) => other.release! <= endpoint.release!);
  });
}
