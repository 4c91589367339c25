import type { Context } from "./context.ts";
import type { Service } from "./service.ts";
import { volumesOf } from "./short_syntax.ts";

const JOB_NAME = /(?:^|-)(?:init(?:db|ial\w*)?|migrat\w+|setup|seed(?:er|s)?|bootstrap|create(?:buckets?|db)?)(?:-|$)/;

/** Turns the containers that run once, such as migrations, into `before_release`. Returns the remaining services. */
export function withoutJobs(context: Context, services: readonly Service[]): Service[] {
  const waitersOf = ({ key }: Service): Service[] =>
    services.filter(({ needs }) => needs.get(key)?.get("condition").text() === "service_completed_successfully");
  const jobs = services.filter((service) => waitersOf(service).length > 0 || looksLikeJob(service));
  return services.filter((job) => {
    if (!jobs.includes(job) || jobs.length === services.length) return true;
    const waiters = waitersOf(job);
    const words = [...job.commands.values()].flat();
    if (words.length === 0 || words[0]!.startsWith("-")) {
      context.notes.demand(
        job.entry.at,
        `${job.key} is left out: it runs once, and only its image knows the command. Write that as before_release of a service`,
      );
      return false;
    }
    const hosts = (waiters.length > 0 ? waiters : services).filter((one) => !jobs.includes(one) && canRun(one, job));
    const host = hosts.find((one) => one.entry.fields().has("ports")) ?? hosts[0];
    const how = job.commands.has("entrypoint") ? "" : ", without the image's entrypoint";
    context.notes.mention(
      job.entry.at,
      `${job.key} runs once for each release, as before_release of ${(host ?? job).name}${how}`,
    );
    if (host === undefined) keepIdle(context, job, words, waiters);
    else moveInto(context, host, job, words, waiters);
    return host === undefined;
  });
}

function looksLikeJob({ name, entry }: Service): boolean {
  return JOB_NAME.test(name) && !/worker|server|service|api|web/.test(name) &&
    !/always|unless/.test(entry.get("restart").text() ?? "") &&
    !entry.fields().has("ports") && !entry.fields().has("expose");
}

/** Whether `host` has the image and the files of a job, and can wait for it. */
function canRun(host: Service, job: Service): boolean {
  const imageOf = ({ build, image, entry }: Service): string =>
    `${build?.options ?? image} ${entry.get("working_dir").text()}`;
  const filesOf = ({ entry }: Service): Set<string> =>
    new Set([
      ...volumesOf(entry).map(({ source, target }) => `${source}:${target}`),
      ...["configs", "secrets"].flatMap((key) => entry.get(key).items()).map((item) =>
        `${item.shortOr("source").text()}`
      ),
    ]);
  return imageOf(host) === imageOf(job) && filesOf(job).isSubsetOf(filesOf(host)) && !job.needs.has(host.key) &&
    host.server === undefined && !host.commands.has("before_release");
}

function moveInto({ notes }: Context, host: Service, job: Service, words: string[], waiters: readonly Service[]): void {
  const own = [...job.env].filter(([name, { text }]) => host.env.get(name)?.text !== text).map(([name, { text }]) =>
    `${name}=${text}`
  );
  host.commands.set("before_release", own.length > 0 ? ["env", ...own, ...words] : words);
  for (const [key, entry] of job.needs) host.needs.set(key, entry);
  for (const { needs } of waiters) needs.set(host.key, needs.get(job.key)!.with(undefined));
  const carried =
    "image build entrypoint command environment env_file depends_on volumes configs secrets working_dir restart extends";
  notes.otherKeys(job.key, job.entry, carried.split(" "));
}

/** Gives a job a service of its own, whose program does nothing. */
function keepIdle({ notes }: Context, job: Service, words: string[], waiters: readonly Service[]): void {
  job.commands.clear();
  job.commands.set("before_release", words).set("entrypoint", ["sleep", "3650d"]);
  for (const { name, needs } of waiters) {
    notes.demand(
      needs.get(job.key)!.at,
      `${name} does not wait for ${job.name}. Move that work into its own before_release, or deploy ${job.name} first`,
    );
  }
}
