/** Keeps the development mode of a laptop's env file from the server. Such a mode shows secrets, or skips logins. */
import type { Context } from "./context.ts";
import { productionValue, SCHEMA_MODE } from "./mode_values.ts";
import type { Service } from "./service.ts";

const DEVELOPMENT_SERVER = /\b(?:(?:run|yarn|pnpm|fastapi|next|nuxt) (?:start:)?dev|runserver|nodemon)\b| --reload\b/;

/**
 * Replaces the modes that come from an env file or the shell. The user decides about those of the Compose file, except
 * one that deletes the data.
 */
export function chooseProductionModes({ notes }: Context, services: readonly Service[]): void {
  for (const { name: service, env, entry, commands } of services) {
    const stage = entry.get("build").get("target");
    if (/^(?:dev|development|local)$/.test(stage.text() ?? "")) {
      notes.demand(
        stage.at,
        `${service} builds the stage ${stage.text()}. Name the one for production in its cell.toml`,
      );
    }
    if (DEVELOPMENT_SERVER.test(commands.get("command")?.join(" ") ?? "")) {
      const text = `${service} starts a server for development. Write the command for production into its cell.toml`;
      notes.demand(entry.get("command").at, text);
    }
    const written = entry.get("environment");
    const lines = written.isMapping
      ? [...written.fields()].map(([name, { value }]) => `${name}=${value}`)
      : written.items().map(({ value }) => value);
    for (const [name, { text, at }] of env) {
      if (name === "DJANGO_SETTINGS_MODULE" && /[._](?:dev|development|local)$/.test(text)) {
        notes.demand(at, `${service} runs with ${name}=${text}. Name the settings for production in its cell.toml`);
      }
      if (name.endsWith("ALLOWED_HOSTS") && !text.includes("*")) {
        notes.mention(at, `${service}: add your host name to ${name} in its cell.toml, or it is answered with 400`);
      }
      const value = productionValue(name, text);
      if (value === undefined) continue;
      if (lines.includes(`${name}=${text}`) && !SCHEMA_MODE.test(name)) {
        notes.demand(
          at,
          `${service} runs with ${name}=${text}. For production, write this instead`,
          `${name} = "${value}"`,
        );
      } else {
        env.set(name, { text: value, at });
        notes.choices.push(`${service}: ${name} is ${value} instead of ${text}, which is for development`);
      }
    }
  }
}
