import type { Context } from "./context.ts";
import { SITE_VARIABLE } from "./coolify.ts";
import { chooseListener, declaredPorts } from "./listeners.ts";
import { hasMark } from "./passwords.ts";
import { canHost, HOSTED_KEYS, ownVariables, replicasOf, type Service, wholeCommand } from "./service.ts";
import { pushCommand, type Storage } from "./storage.ts";

/** The keys that a sidecar takes from its service. */
const COMMON_KEYS = ["user", "platform", "stop_signal"];

/**
 * Turns each worker that shares a volume with a service of its image into a sidecar of that service. Returns the
 * remaining services.
 */
export function withoutSidecars(context: Context, storage: ReadonlyMap<Service, Storage>): Service[] {
  const all = [...storage.keys()];
  const volumesOf = (one: Service): Set<string> =>
    new Set(storage.get(one)!.volumes.values().filter((id) => id !== ""));
  const isWorker = (one: Service): boolean =>
    !one.commands.has("before_release") && !all.some(({ needs }) => needs.has(one.key)) &&
    !chooseListener(context, one) && declaredPorts(one).length === 0;
  const workers = all.filter(isWorker);
  const moved = new Set<Service>();
  for (const worker of workers) {
    const host = all.find((one) =>
      !workers.includes(one) && !volumesOf(one).isDisjointFrom(volumesOf(worker)) && fits(one, worker)
    );
    if (host === undefined) continue;
    moved.add(worker);
    moveInto(context, host, worker);
    dropInlineFiles(context, storage.get(worker)!);
  }
  return all.filter((one) => !moved.has(one));
}

/** A sidecar sees the files of its service instead. */
function dropInlineFiles({ otherFiles, notes }: Context, { mounts }: Storage): void {
  for (const source of mounts.values()) {
    const index = otherFiles.findIndex(({ path }) => path === source);
    if (index < 0) continue;
    otherFiles.splice(index, 1);
    notes.withdrawAt(source);
  }
}

function fits(host: Service, worker: Service): boolean {
  return !host.isJob && canHost(host, worker) && (replicasOf(worker.entry).text() ?? "1") === "1" &&
    COMMON_KEYS.every((key) => host.entry.get(key).text() === worker.entry.get(key).text()) &&
    // Other users of a node can see arguments.
    !ownVariables(host, worker).some(hasMark);
}

function moveInto({ notes }: Context, host: Service, worker: Service): void {
  const lacking = [...host.env.keys()].filter((name) =>
    /^\w+$/.test(name) && !worker.env.has(name) && !SITE_VARIABLE.test(name)
  );
  const changes = [...lacking.map((name) => `-u${name}`), ...ownVariables(host, worker)];
  host.commands.set(`sidecars.${worker.name}`, [
    ...changes.length > 0 ? ["env", ...changes] : [],
    ...wholeCommand(worker),
  ]);
  for (const [key, entry] of worker.needs) if (key !== host.key && !host.needs.has(key)) host.needs.set(key, entry);
  for (const alias of worker.aliases) host.aliases.add(alias);
  notes.withdraw(pushCommand(worker.name));
  notes.mention(
    worker.entry.at,
    `${worker.key} runs as a sidecar of ${host.name}, because they share a volume. They also share their ports and their log`,
  );
  notes.otherKeys(worker.key, worker.entry, [...HOSTED_KEYS, ...COMMON_KEYS]);
  notes.otherKeys(`${worker.key}'s reservations`, worker.entry.get("deploy").get("resources").get("reservations"), []);
}
