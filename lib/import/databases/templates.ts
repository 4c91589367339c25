/** Writes the variables that lead a program to a server of its application. Each value is the text of a template. */
import type { Peer, Placed } from "../compose/mod.ts";
import { type Address, SQL_NAME, type UrlParts } from "./addresses.ts";
import type { Engine, Login } from "./engines.ts";
import type { ProgramFacts } from "./program_facts.ts";

const SECRET_NAME = /pass|pwd|secret|token|key/i;

/** Templates by the names of their variables. */
export type Templates = Record<string, string>;

/** The templates that replace an address of an env file, and the variables that belong to it. */
export function replacing(address: Address, peer: Peer, variables: ReadonlyMap<string, Placed>): Templates {
  const { name, url, engine } = address;
  if (url !== undefined) return { [name]: urlOf(peer, url, engine) };
  const prefix = name.replace(/HOST$/, "");
  const userName = [`${prefix}USER`, `${prefix}USERNAME`].find((one) => variables.has(one));
  const { user, password } = engine?.login(peer, variables.get(userName ?? "")?.text) ?? {};
  const passwordNames = ["PASSWORD", "PASS", "PWD"].map((end) => prefix + end).filter((one) => variables.has(one));
  return {
    [name]: variableOf(peer, "HOST"),
    [`${prefix}PORT`]: variableOf(peer, "PORT"),
    ...userName && user && { [userName]: user },
    ...password && Object.fromEntries(passwordNames.map((one) => [one, password])),
  };
}

/** The templates for a program whose env file does not name the server. */
export function usual(engine: Engine, peer: Peer, { springProfiles, urlNames, isGo }: ProgramFacts): Templates {
  const login = engine.login(peer);
  if (springProfiles !== undefined && engine.isSql) return forSpring(engine, peer, login, springProfiles);
  // Go's lib/pq insists on TLS, which Cell adds between the nodes.
  const query = isGo && engine.added === "postgres" ? "sslmode=disable" : undefined;
  const url = urlOf(peer, { scheme: engine.scheme, host: "", path: login.database && "/", query }, engine);
  if (springProfiles !== undefined) {
    return { [engine.added === "redis" ? "SPRING_DATA_REDIS_URL" : "SPRING_DATA_MONGODB_URI"]: url };
  }
  return { [urlNameOf(engine, urlNames) ?? engine.variable]: url };
}

/** The variable from which the code reads the URL of an engine. */
export function urlNameOf({ variable, names, isSql }: Engine, urlNames: readonly string[]): string | undefined {
  if (urlNames.includes(variable)) return variable;
  return urlNames.find((name) => !name.includes("TEST") && (names.test(name) || (isSql && SQL_NAME.test(name))));
}

/** These variables win over each file of settings. A profile with the engine's name chooses its dialect and scripts. */
function forSpring(engine: Engine, peer: Peer, login: Login, profiles: readonly string[]): Templates {
  const profile = profiles.find((name) => engine.schemes.test(name));
  return {
    ...profile && { SPRING_PROFILES_ACTIVE: profile },
    SPRING_DATASOURCE_URL: `jdbc:${engine.scheme}://${hostAndPort(peer)}/${login.database ?? ""}`,
    SPRING_DATASOURCE_USERNAME: login.user!,
    ...login.password && { SPRING_DATASOURCE_PASSWORD: login.password },
  };
}

function urlOf(peer: Peer, url: UrlParts, engine: Engine | undefined): string {
  const { user = url.user, password = peer.referenceOf(url.password ?? ""), database } =
    engine?.login(peer, url.user) ?? {};
  const path = (url.path ?? "/") === "/" && database ? `/${database}` : escaped(url.path ?? "");
  const options = url.query?.split("&").flatMap((option) => {
    const [name = ""] = option.split("=");
    if (/^password$/i.test(name) && password) return `${name}=${password}`;
    return SECRET_NAME.test(name) ? [] : escaped(option);
  }) ?? [];
  // The drivers of JDBC take no login before the host.
  const hasLogin = !url.scheme.startsWith("jdbc:") && (user || password);
  const login = hasLogin ? `${user ?? ""}${password ? `:${password}` : ""}@` : "";
  return `${url.scheme}://${login}${hostAndPort(peer)}${path}${options.length > 0 ? `?${options.join("&")}` : ""}`;
}

function hostAndPort(peer: Peer): string {
  return `${variableOf(peer, "HOST")}:${variableOf(peer, "PORT")}`;
}

function variableOf({ name }: Peer, part: "HOST" | "PORT"): string {
  return `\${${name.toUpperCase().replaceAll("-", "_")}_${part}}`;
}

function escaped(text: string): string {
  return text.split("$").join("$$");
}
