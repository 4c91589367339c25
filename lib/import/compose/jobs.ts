import { reachableFrom } from "../../project/app/mod.ts";
import type { Connections } from "./connections.ts";
import type { Context } from "./context.ts";
import { canHost, HOSTED_KEYS, ownVariables, type Service, waitsFor, wholeCommand } from "./service.ts";

const JOB_NAME = /(?:^|-)(?:init(?:db|ial\w*)?|migrat\w+|setup|seed(?:er|s)?|bootstrap|create(?:buckets?|db)?)(?:-|$)/;
/** Matches a command that hands files to another user, or makes the empty file that SQLite would make itself. */
const OWNER_COMMAND = /^(?:chown [\w:./ -]+|touch [\w./-]+\.(?:db|sqlite3?))$/;

/** Turns the containers that run once, such as migrations, into `before_release`. Returns the remaining services. */
export function withoutJobs(context: Context, services: readonly Service[]): Service[] {
  const waitersOf = (job: Service): Service[] => services.filter((one) => waitsFor(one, job));
  const jobs = services.filter((service) =>
    waitersOf(service).length > 0 || looksLikeJob(service) || onlyChangesOwners(service)
  );
  return services.flatMap((job) => {
    if (!jobs.includes(job) || jobs.length === services.length) return job;
    if (onlyChangesOwners(job)) {
      context.notes.mention(
        job.entry.at,
        `${job.key} is left out, because in Cell each service owns its volumes already`,
      );
      return [];
    }
    const waiters = waitersOf(job);
    const hosts = (waiters.length > 0 ? waiters : services).filter((one) =>
      !jobs.includes(one) && canHost(one, job) && !job.needs.has(one.key) && !one.commands.has("before_release")
    );
    const host = hosts.find((one) => one.entry.fields().has("ports")) ?? hosts[0];
    const how = host ? "" : ", which then idles with the image's sleep";
    context.notes.mention(
      job.entry.at,
      `${job.key} runs once for each release, as before_release of ${(host ?? job).name}${how}`,
    );
    if (host === undefined) return idleService(job);
    moveInto(context, host, job, waiters);
    return [];
  });
}

/** Returns the `after` of each service: the names of the jobs that have to end before it starts. */
export function orderJobs({ notes }: Context, connections: ReadonlyMap<Service, Connections>): Map<Service, string[]> {
  const services = [...connections.keys()];
  const needs = new Map([...connections].map(([{ name }, { uses }]) => [name, [...uses]]));
  const after = new Map(services.map((one): [Service, string[]] => [one, []]));
  for (const job of services.filter(({ isJob }) => isJob)) {
    // Compose restarts a program until its tables exist, but a deploy would fail.
    const needsTables = ({ server, isJob }: Service): boolean => job.name.includes("migrat") && !server && !isJob;
    for (const one of services.filter((one) => waitsFor(one, job) || (needsTables(one) && !job.needs.has(one.key)))) {
      if (!reachableFrom(job.name, needs).has(one.name)) {
        needs.get(one.name)!.push(job.name);
        after.get(one)!.push(job.name);
      } else if (waitsFor(one, job)) {
        notes.demand(
          one.needs.get(job.key)!.at,
          `${one.name} does not wait for ${job.name}, because that uses it. Shorten uses, and add ${job.name} to after`,
        );
      }
    }
  }
  return after;
}

function looksLikeJob({ name, entry }: Service): boolean {
  return JOB_NAME.test(name) && !/worker|server|service|api|web/.test(name) &&
    !/always|unless/.test(entry.get("restart").text() ?? "") &&
    !entry.fields().has("ports") && !entry.fields().has("expose");
}

function onlyChangesOwners({ commands }: Service): boolean {
  const script = [...commands.values()].flat().join(" ").replace(/^(?:\/bin\/)?(?:ba)?sh -e?c /, "").trim();
  return script.includes("chown ") && script.split(/&&|[;\n]/).every((command) => OWNER_COMMAND.test(command.trim()));
}

function moveInto({ notes }: Context, host: Service, job: Service, waiters: readonly Service[]): void {
  const own = ownVariables(host, job);
  host.commands.set("before_release", [...own.length > 0 ? ["env", ...own] : [], ...wholeCommand(job)]);
  for (const [key, entry] of job.needs) host.needs.set(key, entry);
  for (const { needs } of waiters) needs.set(host.key, needs.get(job.key)!.with(undefined));
  notes.otherKeys(job.key, job.entry, HOSTED_KEYS);
}

/** Gives a job a service of its own, whose program does nothing. */
function idleService(job: Service): Service {
  const commands: Service["commands"] = new Map([["before_release", wholeCommand(job)], ["entrypoint", [
    "sleep",
    "3650d",
  ]]]);
  return { ...job, commands, server: undefined, isJob: true };
}
