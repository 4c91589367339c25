/** Keeps the development mode of a laptop's env file from the server. Such a mode shows secrets, or skips logins. */
import type { Context } from "./context.ts";
import type { Service } from "./service.ts";

/** The names of the variables that choose a mode, each with its values for development and their counterparts. */
const MODES: readonly [names: RegExp, values: ReadonlyMap<string, string>][] = [
  [
    // Under another name, such as that of a payment provider, the value may choose a test account.
    /^(?:(?:APP|NODE|RAILS|RACK|FLASK|FASTAPI|DJANGO|PYTHON|GO|MIX|SYMFONY|ASPNETCORE|DOTNET)_)?ENV(?:IRONMENT)?$/,
    new Map(Object.entries({ development: "production", Development: "Production", local: "production", dev: "prod" })),
  ],
  [/(?:^|_)DEBUG$/, new Map(Object.entries({ true: "false", True: "False", TRUE: "FALSE", on: "off", 1: "0" }))],
];

const DEVELOPMENT_SERVER = /\b(?:(?:run|yarn|pnpm|fastapi|next|nuxt) (?:start:)?dev|runserver|nodemon)\b| --reload\b/;

/** The value that production needs instead; undefined unless the variable switches to development. */
export function productionValue(name: string, value: string): string | undefined {
  return MODES.find(([names]) => names.test(name))?.[1].get(value);
}

/** Replaces the modes that come from an env file or the shell. The user decides about those of the Compose file. */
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
      const value = productionValue(name, text);
      if (value === undefined) continue;
      if (lines.includes(`${name}=${text}`)) {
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
