import type { Context } from "./context.ts";
import { canHost, HOSTED_KEYS, ownVariables, type Service, waitsFor, wholeCommand } from "./service.ts";

const JOB_NAME = /(?:^|-)(?:init(?:db|ial\w*)?|migrat\w+|setup|seed(?:er|s)?|bootstrap|create(?:buckets?|db)?)(?:-|$)/;
/** Matches a command that hands files to another user, or makes the empty file that SQLite would make itself. */
const OWNER_COMMAND = /^(?:chown [\w:./ -]+|touch [\w./-]+\.(?:db|sqlite3?))$/;

/** Turns the containers that run once, such as migrations, into `before_release`. Returns the remaining services. */
export function withoutJobs(context: Context, services: readonly Service[]): Service[] {
  const waitersOf = (job: Service): Service[] => services.filter((one) => waitsFor(one, job));
  const jobs = services.filter((service) =>
    waitersOf(service).length > 0 || looksLikeJob(service) || onlyChangesOwners([...service.commands.values()].flat())
  );
  return services.flatMap((job) => {
    if (!jobs.includes(job) || jobs.length === services.length) return job;
    if (onlyChangesOwners([...job.commands.values()].flat())) {
      context.notes.mention(
        job.entry.at,
        `${job.key} is left out, because in Cell each service owns its volumes already`,
      );
      return [];
    }
    if (job.commands.has("before_release")) {
      context.notes.demand(
        job.entry.at,
        `${job.key} runs only once, so its pre_start is left out. Add that to its command`,
      );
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

function looksLikeJob({ name, entry }: Service): boolean {
  return JOB_NAME.test(name) && !/worker|server|service|api|web/.test(name) &&
    !/always|unless/.test(entry.get("restart").text() ?? "") &&
    !entry.fields().has("ports") && !entry.fields().has("expose");
}

/** Whether the words of a command only hand files to another user. */
export function onlyChangesOwners(words: readonly string[]): boolean {
  const script = words.join(" ").replace(/^(?:\/bin\/)?(?:ba)?sh -e?c /, "").trim();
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
  const idle = ["sleep", "3650d"];
  const commands: Service["commands"] = new Map([["before_release", wholeCommand(job)], ["entrypoint", idle]]);
  return { ...job, commands, check: [], server: undefined, isJob: true };
}
