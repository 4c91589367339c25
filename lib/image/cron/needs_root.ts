import { posix } from "node:path";
import { DEFAULT_PATH, type ImageConfig } from "../format/mod.ts";
import { ImageFiles } from "./image_files.ts";
import { type Command, commandsIn, startupScripts } from "./started_programs.ts";

/** The last is where linuxserver.io's images keep the crontabs that they install at their start. */
const CRONTAB_FOLDERS = [
  "/etc/cron.d",
  "/etc/crontabs",
  "/var/spool/cron",
  "/var/spool/cron/crontabs",
  "/defaults/crontabs",
];
const PERIODIC_FOLDERS = ["hourly", "daily", "weekly", "monthly"].map((period) => `/etc/cron.${period}`);
/** Matches a line of a crontab that is a job. */
const JOB = /^[ \t]*[\d*@].*/gm;
/** Match the lines of crontabs, and the names of periodic scripts, that come with a distribution. */
const DEFAULT_JOB = /run-parts.{0,200} \/etc\/(?:periodic|cron\.)|e2scrub|sessionclean|anacron/;
const DEFAULT_SCRIPT =
  /^(?:\..*|0anacron|apache2|apt(?:-compat)?|bsdmainutils|dpkg|exim4-base|logrotate|man-db|passwd)$/;
/** Matches a text that names a place for jobs, or the program that installs them. */
const ABOUT_JOBS = /crontab|\/etc\/cron\.|\/etc\/periodic|\/spool\/cron|crond\b.{0,200} -c /;

/** A container, with the settings that replace those of its image. */
export interface CronSubject {
  readonly root: string;
  readonly config: ImageConfig;
  readonly entrypoint?: readonly string[] | undefined;
  readonly command?: readonly string[] | undefined;
  readonly user?: string | undefined;
  readonly workdir?: string | undefined;
  /** The folder of the packed files. */
  readonly filesFolder: string;
  readonly mounts: { readonly [target: string]: string };
  readonly volumes: readonly string[];
}

type CronCommand = Pick<CronSubject, "config" | "entrypoint" | "command">;

/**
 * Returns an image's configuration, with the user root if it names none and its command starts cron. Docker runs it as
 * root too. An entrypoint before another command leaves the user as it is, because as root it may start itself for ever.
 */
export function withCronUser(subject: CronCommand): ImageConfig {
  const { config, entrypoint = config.entrypoint } = subject;
  if (config.user !== "") return config;
  const isCron = entrypoint.length === 0 ? startsCron(commandText(subject)) : isCronDaemon(argumentsOf(subject));
  return isCron ? { ...config, user: "root" } : config;
}

/** Whether a container is not root, and starts a cron daemon that has jobs. */
export function needsRootForCron(subject: CronSubject): boolean {
  const { root, config, filesFolder, mounts, volumes, user = withCronUser(subject).user, workdir = config.workdir } =
    subject;
  if (/^(?:root|0)(?::|$)/.test(user)) return false;
  const open = (): ImageFiles => new ImageFiles(root, filesFolder, mounts);
  const command = commandText(subject);
  if (startsCron(command)) return true;
  const scripts = startupScripts(open(), command, posix.resolve("/", workdir), config.env["PATH"] ?? DEFAULT_PATH);
  const starters = scripts.filter(startsCron);
  if (starters.length === 0) return false;
  if (hasJobs(open()) || [...Object.keys(mounts), ...volumes].some((path) => ABOUT_JOBS.test(path))) return true;
  // Every image of linuxserver.io can install crontabs, but lists them before it starts the daemon. Most have none.
  const isUnconditional = starters.some((script) => !script.includes("crontab -l"));
  return isUnconditional && scripts.some((script) => ABOUT_JOBS.test(script));
}

/** The entrypoint and its arguments are two commands, because most entrypoints end by executing their arguments. */
function commandText(subject: CronCommand): string {
  const { config, entrypoint } = subject;
  const args = argumentsOf(subject);
  const own = `${config.entrypoint.join(" ")};`;
  const text = `${(entrypoint ?? config.entrypoint).join(" ")}; ${args.join(" ")}`.trim();
  const whole = text.replace(/\{entrypoint\};?$/, () => own + config.cmd.join(" ")).replace("{entrypoint}", () => own);
  // The arguments of a supervisor name its services.
  return `${whole}\n${whole.replace(";", " ")}`;
}

function argumentsOf({ config, entrypoint, command = [] }: CronCommand): readonly string[] {
  return command.length > 0 || entrypoint !== undefined ? command : config.cmd;
}

function startsCron(script: string): boolean {
  return commandsIn(script).some(isCronDaemon);
}

function isCronDaemon([program = "", argument = ""]: Command): boolean {
  const isDaemon = /^(?:(?:\/usr)?\/s?bin\/|\/etc\/init\.d\/)?crond?$/.test(program);
  return isDaemon && /^(?:$|-|\d?>|(?:re)?start$)/.test(argument);
}

function hasJobs(files: ImageFiles): boolean {
  const crontabs = ["/etc/crontab", ...CRONTAB_FOLDERS.flatMap((folder) => files.list(folder))];
  const lines = crontabs.flatMap((path) => files.text(path).match(JOB) ?? []);
  const periodic = [...PERIODIC_FOLDERS, ...files.list("/etc/periodic")].flatMap((folder) => files.list(folder));
  return lines.some((line) => !DEFAULT_JOB.test(line)) ||
    periodic.some((path) => !DEFAULT_SCRIPT.test(posix.basename(path)));
}
