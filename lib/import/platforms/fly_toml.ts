import { nameList, orElse } from "../../base/mod.ts";
import { isTable, parseToml, valueAt } from "../../host/toml/mod.ts";
import { CELL_KEYS } from "../../package/mod.ts";
import { hasPassword, problemOf } from "../compose/mod.ts";
import type { ProjectFolder, Todo } from "../proposal/mod.ts";

/** Matches the host names that lead to Fly's machines. */
const OF_FLY = /\.(?:fly\.dev|flycast|internal)\b/;
/** Matches a value with a path of the image or of a volume. */
const ABSOLUTE_PATH = /^(?:(?:file|sqlite3?):\/*)?\/(?:data|app|mnt|var|usr|opt|litefs|home|srv)\b/;

/** The settings of a `fly.toml`. */
export interface FlyConfig {
  /** The command lines by their names. The one that gets requests is named `web`. */
  readonly processes: ReadonlyMap<string, string>;
  readonly releaseCommand: string | undefined;
  readonly env: ReadonlyMap<string, string>;
  /** The port at which the program listens there. */
  readonly port: string | undefined;
  /** `kill_timeout`, as a value of `drain_timeout`. */
  readonly drainTimeout: string | undefined;
}

/** Reads `fly.toml`. A missing file has no settings, and a malformed one gives undefined. */
export function readFlyConfig(project: ProjectFolder): FlyConfig | undefined {
  const toml = orElse(() => ({ ...parseToml(project.text("fly.toml") ?? "") }), undefined);
  if (toml === undefined) return undefined;
  const at = (path: string): unknown => valueAt(toml, path.split("."));
  const table = (name: string): [string, string][] =>
    Object.entries(isTable(at(name)) ? at(name)! : {}).map(([key, value]) => [key, String(value).trim()]);
  const [service = {}] = [at("http_service"), at("services")].flat().filter(isTable);
  const processes = table("processes").filter(([, line]) => line !== "");
  const web = [service["processes"], "web", "app"].flat().find((name) => processes.some(([other]) => other === name));
  const release = at("deploy.release_command");
  const drainTimeout = String(at("kill_timeout")).replace(/^\d+$/, "$&s");
  return {
    processes: new Map(processes.map(([name, line]) => [name === web ? "web" : name.replace(/^web$/, "web-2"), line])),
    releaseCommand: typeof release === "string" && release.trim() !== "" ? release : undefined,
    env: new Map(table("env")),
    port: service["internal_port"]?.toString(),
    drainTimeout: problemOf(CELL_KEYS.settings.drainTimeoutMs.type, drainTimeout) ? undefined : drainTimeout,
  };
}

/** Sorts `[env]` into the variables and the secrets of a service, and names those that do not hold outside of Fly. */
export function flyVariables(
  project: ProjectFolder,
  service: string,
  isImage: boolean,
): { env: Record<string, string>; secrets: string[]; todos: Todo[] } {
  const { env = new Map<string, string>(), port = env.get("PORT") } = readFlyConfig(project) ?? {};
  // Without an image, Cell chooses the address.
  const { plain = [], secret = [], foreign = [] } = Object.groupBy(
    [...env].filter(([name]) => isImage || !["HOST", "PORT"].includes(name)),
    ([name, value]) => {
      if (problemOf(CELL_KEYS.service.env.type, { [name]: value })) return "foreign";
      if (hasPassword(name, value)) return "secret";
      return OF_FLY.test(value) || (!isImage && ABSOLUTE_PATH.test(value)) ? "foreign" : "plain";
    },
  );
  const withPort = (value: string): string =>
    isImage
      ? value
      : value.replace(/^((?:0\.0\.0\.0|\[::\])?:)?(\d+)$/, (all, host = "", found) =>
        found === port ? `${host.replace(/.+(?=:$)/, "{host}")}{port}` : all);
  const secrets = secret.map(([name]) => name);
  const todos = [
    secrets.length > 0 && {
      text: "No cell.toml gets a password of [env]. Set them:",
      lines: secrets.map((name) => `cell secret set ${service} ${name} --new`),
    },
    foreign.length > 0 && {
      text: `${
        nameList(foreign.map(([name]) => name))
      } of [env] would not hold outside of Fly. Write your own values below [cell.env].`,
    },
  ].flatMap((todo) => todo ? { ...todo, at: "fly.toml", isEssential: true } : []);
  const written = plain.map(([name, value]) => [name, /PORT|ADDR|BIND|LISTEN/.test(name) ? withPort(value) : value]);
  return { env: Object.fromEntries(written), secrets, todos };
}
