/** Gives a service its `before_release`: the steps of `pre_start`, or the migration of the project that it builds. */
import { join } from "node:path";
import { MIGRATES, migrationInImage } from "../migrations/mod.ts";
import { scriptWord } from "./command_secrets.ts";
import type { Context } from "./context.ts";
import type { Entry } from "./entry.ts";
import { onlyChangesOwners } from "./jobs.ts";
import { chooseListener } from "./listeners.ts";
import type { Service } from "./service.ts";
import { wordsOf } from "./short_syntax.ts";

/** Carries `pre_start` over. This precedes the search for passwords, which the commands may have. */
export function readPreStart({ notes }: Context, { name, entry, image, commands }: Service): void {
  const steps = entry.get("pre_start").items().filter((step) => {
    if (onlyChangesOwners(wordsOf(step.get("command")))) {
      notes.mention(step.at, `${name}: a step of pre_start is left out, because each service owns its volumes already`);
      return false;
    }
    if ((step.get("image").text() ?? image) !== image || step.get("command").value === undefined) {
      notes.demand(
        step.at,
        `${name}: a step of pre_start is left out, because it has its own image or no command. Make it a service for ` +
          `which ${name} waits with service_completed_successfully, and import again`,
      );
      return false;
    }
    notes.otherKeys(`${name}'s pre_start`, step, ["image", "entrypoint", "command", "environment", "working_dir"]);
    return true;
  });
  if (steps.length === 0) return;
  const entrypointOf = (step: Entry): string[] | undefined =>
    step.fields().has("entrypoint") ? wordsOf(step.get("entrypoint")) : commands.get("entrypoint");
  const wordsIn = (step: Entry, ofImage: readonly string[]): string[] => {
    const env = [...step.get("environment").fields()].flatMap(([key, one]) => one.text() ? `${key}=${one.text()}` : []);
    return [
      ...env.length > 0 ? ["env", ...env] : [],
      ...entrypointOf(step) ?? ofImage,
      ...wordsOf(step.get("command")),
    ];
  };
  if (steps.length === 1 && !steps[0]!.fields().has("working_dir")) {
    return void commands.set("before_release", wordsIn(steps[0]!, ["{entrypoint}"]));
  }
  const lines = steps.map((step) => {
    const line = wordsIn(step, []).map(scriptWord).join(" ");
    const folder = step.get("working_dir").text();
    return folder ? `(cd ${scriptWord(folder)} && ${line})` : line;
  });
  commands.set("before_release", [...steps.some(entrypointOf) ? [] : ["{entrypoint}"], "sh", "-c", lines.join(" && ")]);
}

/** Has one service of each built image run its project's migration, unless the Compose file does that. */
export function addMigrations(context: Context, services: readonly Service[]): void {
  const { project, notes } = context;
  const byFolder = Map.groupBy(services.filter(({ build, server }) => build && !server), ({ build }) => build!.context);
  for (const [folder, group] of byFolder) {
    const migrates = ({ commands }: Service): boolean =>
      commands.has("before_release") || MIGRATES.test([...commands.values()].join());
    if (group.some(migrates)) continue;
    const [found] = group.toSorted((a, b) => Number(!chooseListener(context, a)) - Number(!chooseListener(context, b)))
      .flatMap((host) => {
        const file = join(folder, host.entry.get("build").get("dockerfile").text() ?? "Dockerfile");
        const command = migrationInImage(project, folder, file);
        return command ? [{ host, command }] : [];
      });
    if (found === undefined) continue;
    const { host, command } = found;
    host.commands.set("before_release", [...command]);
    // A program may wait for its database by itself, and a migration does not.
    for (const { key, server, needs } of services) {
      if (server?.openFiles && !host.needs.has(key) && needs.size === 0) {
        host.needs.set(key, host.entry.with(undefined));
      }
    }
    notes.choices.push(`${host.name} runs ${command.join(" ")} before each release`);
  }
}
