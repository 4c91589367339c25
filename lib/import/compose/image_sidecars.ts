/** Joins the services of different images that share a volume, because a volume belongs to one service. */
import { nameList } from "../../base/mod.ts";
import { CELL_KEYS, CONFIG_FILE } from "../../package/mod.ts";
import type { Context } from "./context.ts";
import { chooseListener, declaredPorts, type Listener } from "./listeners.ts";
import { folderOf, replicasOf, type Service } from "./service.ts";
import { isOfMachine, pushCommand, type Storage } from "./storage.ts";
import { problemOf } from "./value_problem.ts";

/** The remaining services, and the reasons why others did not become sidecars. */
export interface Joined {
  readonly services: Service[];
  /** Why a service that shares a volume is no sidecar, as a sentence. */
  readonly obstacles: ReadonlyMap<Service, string>;
}

type ListenerOf = (one: Service) => Listener | undefined;
type Storages = ReadonlyMap<Service, Storage>;

/** Moves each service that shares a volume with a service of another image into its `sidecars`, if they fit. */
export function withImageSidecars(context: Context, all: readonly Service[], storage: Storages): Joined {
  const listenerOf = (one: Service): Listener | undefined => chooseListener(context, one);
  // A folder of the machine needs no sidecar: each service can mount it.
  const volumesOf = (one: Service): Set<string> =>
    new Set(storage.get(one)!.volumes.values().filter((id) => id !== "" && !isOfMachine(id)));
  // `cell exec` enters the program, which should be the application rather than the proxy that depends on it.
  const isBehind = (one: Service): boolean =>
    all.some((front) => front.needs.has(one.key) && !volumesOf(front).isDisjointFrom(volumesOf(one)));
  const rank = (one: Service): number => hasOwnWork(one) ? 2 : Number(isBehind(one));
  const hosts = new Map<Service, Service>();
  const obstacles = new Map<Service, string>();
  const waiting = new Set(all.toSorted((a, b) => rank(b) - rank(a)));
  for (const host of waiting) {
    waiting.delete(host);
    const shares = (one: Service): boolean =>
      !obstacles.has(one) && (one.image !== host.image || one.build !== host.build) &&
      !volumesOf(one).isDisjointFrom(volumesOf(host));
    // A sidecar brings its other volumes along, which further services may share.
    for (let guest; (guest = waiting.values().find(shares)) !== undefined;) {
      const obstacle = kindObstacle(context, host, guest, listenerOf) ?? fileObstacle(host, guest, storage) ??
        variableObstacle(host, guest) ?? portObstacle([host, ...host.guests], guest, listenerOf);
      if (obstacle !== undefined) {
        obstacles.set(guest, obstacle);
        continue;
      }
      waiting.delete(guest);
      hosts.set(guest, host);
      moveInto(context, host, guest, storage);
    }
  }
  const services = all.filter((one) => !hosts.has(one));
  redirect(services, hosts);
  return { services, obstacles };
}

/** Whether a service has settings that a sidecar cannot have. */
function hasOwnWork({ build, commands }: Service): boolean {
  return build !== undefined || commands.keys().some((key) => key !== "command" && key !== "entrypoint");
}

function kindObstacle({ project }: Context, host: Service, guest: Service, listenerOf: ListenerOf): string | undefined {
  const file = `${folderOf(guest)}/${CONFIG_FILE}`;
  // The files of an earlier import stay valid, and a deploy would run the image twice.
  if (project.hasFile(file)) return `${file} exists already. To join them, remove their files and import again`;
  const both = [host, guest];
  const server = both.find(({ server }) => server !== undefined);
  if (server) return `${server.name} is a server, which would restart at each release of the other`;
  const job = both.find(({ isJob }) => isJob);
  if (job) return `${job.name} runs only once`;
  // A command that only copies files into the volume ends at once, which would fail each start.
  const brief = both.find((one) =>
    ["command", "entrypoint"].some((key) => one.entry.fields().has(key)) && listenerOf(one) === undefined &&
    declaredPorts(one).length === 0 && one.check.length === 0 &&
    !/always|unless/.test(one.entry.get("restart").text() ?? "")
  );
  if (brief) return `${brief.name} may run only once. If it keeps running, give it restart: always, and import again`;
  if (hasOwnWork(guest)) return `${guest.name} has a build or further commands of its own`;
  if ((replicasOf(guest.entry).text() ?? "1") !== "1") return `${guest.name} has several replicas`;
  if (host.entry.get("platform").text() !== guest.entry.get("platform").text()) return "Their platforms differ";
  const ofCommands = [...host.commands.keys()].flatMap((key) => /^sidecars\.([^.]+)/.exec(key)?.[1] ?? []);
  const names = [...ofCommands, ...[...host.guests, guest].map(({ name }) => name)];
  const sample = Object.fromEntries(names.map((name) => [name, ["true"]]));
  return problemOf(CELL_KEYS.image.sidecars.type, sample) && `${host.name} has too many sidecars`;
}

/** All images of a service see the same volumes and mounts, at the same paths. */
function fileObstacle(host: Service, guest: Service, storage: Storages): string | undefined {
  const filesOf = (one: Service): Map<string, string> => {
    const { volumes, mounts, hostMounts } = storage.get(one)!;
    // Two anonymous volumes are different folders.
    const named = [...volumes].map(([target, id]) => [target, id || `of ${one.name}`] as const);
    return new Map([...named, ...mounts, ...hostMounts, ...one.secretFiles]);
  };
  const ofHost = filesOf(host);
  const taken = [...filesOf(guest)].find(([target, source]) => (ofHost.get(target) ?? source) !== source);
  if (taken) return `They have different files at ${taken[0]}. To join them, move one, and import again`;
  for (const [target, id] of storage.get(guest)!.volumes) {
    const [other] = [...storage.get(host)!.volumes].find((one) => id !== "" && one[1] === id) ?? [];
    if (other === undefined || ofHost.get(target) === id) continue;
    return `${host.name} has ${id} at ${other}, and ${guest.name} at ${target}. ` +
      "To join them, mount it at one path in both, and import again";
  }
  return undefined;
}

function variableObstacle(host: Service, guest: Service): string | undefined {
  const names = [...guest.env].filter(([name, { text }]) => (host.env.get(name)?.text ?? text) !== text);
  if (names.length === 0) return undefined;
  return `They have different values for ${names.map(([name]) => name).join(", ")}. ` +
    "To join them, give both the same, and import again";
}

function portObstacle(members: readonly Service[], guest: Service, listenerOf: ListenerOf): string | undefined {
  const own = listenerOf(guest);
  // Cell would take the port from the program's image.
  if (own && own.port === undefined) {
    return `The port of ${guest.name} is unknown. To join them, add expose, and import again`;
  }
  if (own?.site && members.some((one) => listenerOf(one)?.site)) {
    return "Both are sites, and a service has one port for hosts";
  }
  const portsOf = (one: Service): number[] => [listenerOf(one)?.port ?? [], declaredPorts(one)].flat();
  const port = portsOf(guest).find((one) => members.flatMap(portsOf).includes(one));
  return port === undefined ? undefined : `Both listen at ${port}. To join them, change one port, and import again`;
}

function moveInto({ notes }: Context, host: Service, guest: Service, storage: Storages): void {
  host.guests.push(guest);
  for (const [key, words] of guest.commands) host.commands.set(`sidecars.${guest.name}.${key}`, words);
  for (const kind of ["volumes", "mounts", "hostMounts"] as const) {
    for (const [target, source] of storage.get(guest)![kind]) storage.get(host)![kind].set(target, source);
  }
  for (const device of storage.get(guest)!.devices) storage.get(host)!.devices.add(device);
  for (const [name, value] of guest.env) if (!host.env.has(name)) host.env.set(name, value);
  for (const [target, mark] of guest.secretFiles) host.secretFiles.set(target, mark);
  for (const [key, entry] of guest.needs) if (!host.needs.has(key)) host.needs.set(key, entry);
  for (const alias of guest.aliases) host.aliases.add(alias);
  if (guest.networks.symmetricDifference(host.networks).size > 0) {
    const all = nameList([...host.networks.union(guest.networks)]);
    notes.demand(
      guest.entry.get("networks").at,
      `${host.name} and ${guest.name} now share the networks ${all}, which Compose kept apart. Check that both may reach all of them`,
    );
  }
  for (const network of guest.networks) host.networks.add(network);
  notes.rewriteWith(
    pushCommand(guest.name),
    (line) =>
      line === pushCommand(guest.name)
        ? pushCommand(host.name)
        : line.replaceAll(`../${guest.name}-data/`, `../${host.name}-data/`),
  );
  notes.mention(
    guest.entry.at,
    `${guest.key} runs as a sidecar of ${host.name}, because they share a volume. ` +
      "They also share all their volumes, mounts, variables, secrets and ports, and their log",
  );
}

/** Has the other services depend on a sidecar's service. */
function redirect(services: readonly Service[], hosts: ReadonlyMap<Service, Service>): void {
  for (const { needs, key } of services) {
    for (const [guest, host] of hosts) if (needs.has(guest.key)) needs.set(host.key, needs.get(guest.key)!);
    needs.delete(key);
  }
}
