import { CellError, counted, plainName, shellText, withReason } from "../../base/mod.ts";
import { currentStage } from "../../host/home/mod.ts";
import { appFolderAround } from "../../project/app/mod.ts";
import { shownPath } from "../app/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";
import { programSettings } from "../../package/mod.ts";

/**
 * Throws FAILED_PRECONDITION if secrets listed in `[cell] secrets` are not set, with the command that sets each. An
 * environment variable of the same name counts as set. `planSecrets` checks the generated ones.
 */
export async function checkSecrets({ agent, remote }: Context, draft: Draft): Promise<void> {
  const { variables: env } = draft.options;
  const services = draft.scope?.services ?? draft.packages;
  const commands = (await Promise.all(services.map(async ({ service, config }) => {
    const needed = new Set(config.secrets).difference(new Set(Object.keys({ ...config.env, ...env })));
    for (const name of draft.owner?.generatedSecrets ?? []) needed.delete(name);
    for (const name of draft.stage?.patternSecrets.get(service) ?? []) needed.delete(name);
    if (needed.size === 0) return [];
    for (const { name } of await agent.secrets(service)) needed.delete(name);
    const isNew = needed.size > 0 && await agent.kept(service) === null;
    return [...needed].map((name) => settingCommand(draft, service, name, isNew));
  }))).flat();
  if (commands.length === 0) return;
  const how = remote?.hostOption === undefined ? "" : ", with the same --remote";
  const count = counted(commands.length, "secret is", "secrets are");
  const headline = `${count} missing, so nothing was changed. Run${how}:`;
  const advice = await composeAdvice(draft, services[0]!.folder);
  const message = [[headline, ...commands].join("\n  "), ...advice].join("\n");
  throw withReason(new CellError("FAILED_PRECONDITION", message), { kind: "missing-secrets" });
}

/** Names the command that sets all secrets at once, if the application around `source` has a Compose file. */
async function composeAdvice(draft: Draft, source: string | undefined): Promise<string[]> {
  const folder = source && appFolderAround(source);
  if (!folder) return [];
  const { hasComposeFile } = await import("../../import/mod.ts");
  if (!hasComposeFile(folder)) return [];
  const command = `cell secret import ${shellText(shownPath(folder))}${placeOptions(draft)}`;
  return [`Or take them all from where the Compose file has them:\n  ${command}`];
}

/** Warns of each site whose `password` names a secret that is not set. `checkSecrets` checks the listed ones. */
export async function checkPasswords(context: Context, draft: Draft): Promise<void> {
  for (const { service, config } of draft.packages) {
    const name = programSettings(config).http?.password;
    if (name === undefined || config.secrets?.includes(name)) continue;
    if ({ ...config.env, ...draft.options.variables }[name]) continue;
    if (draft.stage?.patternSecrets.get(service)?.includes(name)) continue;
    if ((await context.agent.secrets(service)).some((secret) => secret.name === name)) continue;
    const command = settingCommand(draft, service, name, false);
    report(context, "password-missing", service, `${service} is closed until its password is set: ${command}`);
  }
}

function settingCommand(draft: Draft, service: string, name: string, isNew: boolean): string {
  return `cell secret set ${plainName(service, currentStage())} ${name}${isNew ? " --new" : ""}${placeOptions(draft)}`;
}

function placeOptions({ options: { on } }: Draft): string {
  const options = Object.entries({ stage: currentStage(), on });
  return options.map(([name, value]) => value ? ` --${name} ${value}` : "").join("");
}
