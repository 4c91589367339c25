import { posix } from "node:path";
import { SERVICES_FOLDER } from "../proposal/mod.ts";
import { type Build, wordsOfBuild } from "./docker_build.ts";
import type { Entry } from "./entry.ts";
import type { Server } from "./servers.ts";
import { volumesOf } from "./short_syntax.ts";
import type { Placed } from "./variables.ts";

/** The keys that become `aliases` and `networks`. */
export const NAME_KEYS: readonly string[] = ["container_name", "hostname", "links", "networks"];

/** The keys that keep their meaning when another service runs a container's command. */
export const HOSTED_KEYS: readonly string[] =
  "image build entrypoint command environment env_file depends_on volumes configs secrets working_dir restart extends"
    .split(" ").concat(NAME_KEYS);

/** Matches the keys in `commands` that start an image: the program's, or that of a sidecar. */
export const IMAGE_COMMAND: RegExp = /^(?:sidecars\.[^.]+\.)?(?:command|entrypoint)$/;

/** A service on its way from Compose to Cell. The steps of the import rewrite its texts. */
export interface Service {
  /** The name in the Compose file. */
  readonly key: string;
  /** The name in Cell. */
  readonly name: string;
  readonly entry: Entry;
  readonly image: string | undefined;
  readonly build: Build | undefined;
  readonly server: Server | undefined;
  /** Whether it only runs its `before_release`. */
  readonly isJob?: true;
  readonly env: Map<string, Placed>;
  readonly commands: Map<"entrypoint" | "command" | "before_release" | `sidecars.${string}`, string[]>;
  /** The words of its health check; none if it has no check. */
  check: string[];
  /** Whether a `service_healthy` waits for that check. */
  isAwaited?: boolean;
  /** Its names in Compose, and those of its sidecars. */
  readonly aliases: Set<string>;
  readonly networks: Set<string>;
  /** The services of other images that run as its sidecars. Their commands are among its own. */
  readonly guests: Service[];
  /** The marks of the passwords that the program reads from files, by their paths. */
  readonly secretFiles: Map<string, string>;
  /** The entries of `depends_on` and `links`, by the Compose name of the other service. */
  readonly needs: Map<string, Entry>;
}

/** The folder of a service's `cell.toml`. */
export function folderOf({ name }: Service): string {
  return `${SERVICES_FOLDER}/${name}`;
}

/** Changes each variable and each word of a command or the check. `label` is the variable's name, or the word before. */
export function rewriteTexts(service: Service, change: (value: Placed, label: string) => string): void {
  const { env, commands, entry } = service;
  for (const [name, value] of env) env.set(name, { ...value, text: change(value, name) });
  const changed = (key: string, words: readonly string[]): string[] =>
    words.map((text, index) => change({ text, at: entry.get(key).at }, words[index - 1] ?? ""));
  for (const [key, words] of commands) commands.set(key, changed(key, words));
  service.check = changed("healthcheck", service.check);
}

/** The values of a service's variables and secret files, and the words of its commands. */
export function textsOf({ env, commands, secretFiles, check }: Service): string[] {
  return [
    ...[...env.values()].map(({ text }) => text),
    ...secretFiles.values(),
    ...[...commands.values(), check].flat(),
  ];
}

/** Whether a service starts only after `job` has ended. */
export function waitsFor({ needs }: Service, job: Service): boolean {
  return needs.get(job.key)?.get("condition").text() === "service_completed_successfully";
}

/** The words that start a service's container, for a place in which Cell adds no entrypoint. */
export function wholeCommand({ commands }: Service): string[] {
  return [...commands.get("entrypoint") ?? ["{entrypoint}"], ...commands.get("command") ?? []];
}

/** Whether `host` has the image, the files and the networks of `guest`, and so can run its command. */
export function canHost(host: Service, guest: Service): boolean {
  const imageOf = ({ build, image, entry }: Service): string =>
    `${build ? wordsOfBuild(build) : image} ${entry.get("working_dir").text()}`;
  const filesOf = ({ entry }: Service): Set<string> =>
    new Set([
      ...volumesOf(entry).map(({ source, target }) => `${source}:${target}`),
      ...volumesOf(entry).flatMap(({ target, entry }) => {
        const { value: content } = entry.get("content");
        return typeof content === "string" ? `${target}=${content}` : [];
      }),
      ...Object.entries({ configs: "/", secrets: "/run/secrets" }).flatMap(([key, folder]) =>
        entry.get(key).items().map((item) => {
          const source = item.shortOr("source").text() ?? "";
          return `${source}:${posix.resolve(folder, item.get("target").text() ?? source)}`;
        })
      ),
    ]);
  return imageOf(host) === imageOf(guest) && filesOf(guest).isSubsetOf(filesOf(host)) &&
    guest.networks.isSubsetOf(host.networks) && host.server === undefined;
}

/** Returns NAME=VALUE for each variable of `guest` that `host` lacks, or has with another value. */
export function ownVariables(host: Service, guest: Service): string[] {
  return [...guest.env].filter(([name, { text }]) => host.env.get(name)?.text !== text).map(([name, { text }]) =>
    `${name}=${text}`
  );
}

/** The entry with the number of a service's containers. */
export function replicasOf(entry: Entry): Entry {
  return entry.fields().get("scale") ?? entry.get("deploy").get("replicas");
}
