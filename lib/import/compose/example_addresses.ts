import type { Context } from "./context.ts";
import { isInExample } from "./env_files.ts";
import { hostsOf } from "./linked_passwords.ts";
import type { Service } from "./service.ts";

const LOCAL_HOST = /^(?:localhost|127\.0\.0\.1)$/;
const URL_PARTS = /^([\w+]+):\/\/(?:[^/]*@)?([\w.-]+)(?::\d+)?(\/[^?]*)?(.*)$/s;
/** The schemes of URLs and the beginnings of variables that mean a server, by its port. */
const SERVER_NAMES: ReadonlyMap<number | undefined, RegExp> = new Map([
  [5432, /^postgres|(?:^|_)(?:DB|DATABASE|SQL|PG|POSTGRES)_*$/],
  [3306, /^mysql|^mariadb|(?:^|_)(?:DB|DATABASE|SQL|MYSQL|MARIADB)_*$/],
  [6379, /^redis|(?:^|_)REDIS_*$/],
]);
const SCHEMES: ReadonlyMap<number | undefined, string> = new Map([[5432, "postgresql"], [3306, "mysql"]]);
/** Matches the variables for a SQL server's address whose form is known. */
const SQL_ADDRESS = /^(?:(?:SPRING_DATASOURCE|DATABASE)_URL|(?:DB|DATABASE|POSTGRES|MYSQL)_HOST)$/;

/** Leads an example's addresses to the file's servers. An example names the laptop, and an invented login. */
export function connectExamples(services: readonly Service[]): void {
  for (const { env } of services.filter(({ server }) => server === undefined)) {
    const replace = (name: string, text: string | undefined): void => {
      const at = env.get(name)?.at;
      if (at !== undefined && text && isInExample(at)) env.set(name, { text, at });
    };
    for (const [name, { text, at }] of env) {
      const [, scheme, host = text, path, query] = URL_PARTS.exec(text) ?? [];
      const prefix = /^(.*)HOST(?:NAME)?$/.exec(name)?.[1];
      const fitting = services.filter(({ server }) => SERVER_NAMES.get(server?.port)?.test(scheme ?? prefix ?? ""));
      const server = LOCAL_HOST.test(host) ? fitting[0] : fitting.find((one) => hostsOf(one).includes(host));
      if (server === undefined || !isInExample(at)) continue;
      const { user, password, database } = loginOf(server);
      const { port } = server.server!;
      if (scheme !== undefined) {
        const login = password ? `${user}:${password}@` : /\/\/([^/]*@)/.exec(text)?.[1] ?? "";
        replace(name, `${scheme}://${login}${server.key}:${port}${database ? `/${database}` : path ?? ""}${query}`);
        continue;
      }
      replace(name, server.key);
      replace(`${prefix}PORT`, String(port));
      for (const ending of ["USER", "USERNAME"]) replace(prefix + ending, password && user);
      for (const ending of ["PASS", "PASSWORD"]) replace(prefix + ending, password);
      for (const ending of ["NAME", "DATABASE", "DB"]) replace(prefix + ending, database);
    }
  }
}

/** Leads an address that nothing sets to the one SQL server that its service depends on. Its `.env` is not in git. */
export function connectUnset({ unset, passwords, notes }: Context, services: readonly Service[]): void {
  const isUnset = ({ env }: Service, name: string): boolean => {
    const { text, at = "" } = env.get(name) ?? {};
    return unset.has(at) && (text === "" || passwords.all.some(({ mark, value }) => mark === text && !value));
  };
  const fill = (service: Service, names: readonly string[], text: string | undefined): void => {
    for (const name of text === undefined ? [] : names.filter((one) => isUnset(service, one))) {
      const { at } = service.env.get(name)!;
      service.env.set(name, { text: text!, at });
      notes.withdrawAt(at);
    }
  };
  for (const client of services.filter(({ server }) => server === undefined)) {
    const servers = services.filter(({ key, server }) => client.needs.has(key) && SCHEMES.has(server?.port));
    const address = client.env.keys().find((name) => SQL_ADDRESS.test(name) && isUnset(client, name));
    if (servers.length !== 1 || address === undefined) continue;
    const server = servers[0]!;
    fill(server, [...server.env.keys().filter((name) => /^[A-Z]+_(?:USER|DB|DATABASE)$/.test(name))], "app");
    const { user, password, database = "" } = loginOf(server);
    const { port } = server.server!;
    const named = (...endings: string[]): string[] => endings.map((ending) => address.replace(/[A-Z]+$/, ending));
    const scheme = SCHEMES.get(port);
    const place = `${server.key}:${port}/${database}`;
    const login = password ? `${user}:${password}` : user;
    fill(
      client,
      named("URL"),
      address.startsWith("SPRING") ? `jdbc:${scheme}://${place}` : `${scheme}://${login}@${place}`,
    );
    fill(client, named("HOST"), server.key);
    fill(client, named("PORT"), String(port));
    fill(client, named("USER", "USERNAME"), user);
    fill(client, named("PASS", "PASSWORD"), password);
    fill(client, named("NAME", "DATABASE", "DB"), database || undefined);
    notes.choices.push(`${client.name}: nothing sets ${address}, so it leads to ${server.name}`);
  }
}

/** The login that a SQL server's image creates. */
function loginOf({ env, server }: Service): { [part in "user" | "password" | "database"]?: string | undefined } {
  const of = (...names: string[]): string | undefined => names.map((name) => env.get(name)?.text).find(Boolean);
  if (server!.port === 6379) return {};
  if (server!.port === 5432) {
    const user = of("POSTGRES_USER") ?? "postgres";
    return { user, password: of("POSTGRES_PASSWORD"), database: of("POSTGRES_DB") };
  }
  const user = of("MARIADB_USER", "MYSQL_USER") ?? "root";
  const ending = user === "root" ? "ROOT_PASSWORD" : "PASSWORD";
  return {
    user,
    password: of(`MARIADB_${ending}`, `MYSQL_${ending}`),
    database: of("MARIADB_DATABASE", "MYSQL_DATABASE"),
  };
}
