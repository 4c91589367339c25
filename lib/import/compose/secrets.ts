import { posix } from "node:path";

import { CellError, tolerating } from "../../base/mod.ts";
import { pathIn } from "./compose_files.ts";
import type { Context } from "./context.ts";
import { hideBuildArguments } from "./docker_build.ts";
import { hostsFor } from "./host_names.ts";
import { isUnexplained } from "./password_signs.ts";
import { EXAMPLE_VALUE, type Password } from "./passwords.ts";
import { rewriteTexts, type Service, textsOf } from "./service.ts";

/** Matches the variables with which a server sets its own password. */
const SERVER_VARIABLE =
  /^(?:POSTGRES|MYSQL|MARIADB|MONGO|REDIS|VALKEY|MINIO|RABBITMQ|CLICKHOUSE|ELASTIC|COUCHDB|NEO4J|MEILI|QDRANT|TYPESENSE|(?:DOCKER_)?INFLUXDB)/;
/** Matches the keys with which a program signs its own sessions. */
const SIGNING_KEY =
  /^(?:(?:DJANGO_|FLASK_|APP_|JWT_)?SECRET(?:_KEY)?|(?:\w+_)?SECRET_KEY_BASE|(?:SESSION|COOKIE|AUTH|NEXTAUTH)_SECRET)$/;
const ADMIN_LOGIN = /^(?:(?:GF_SECURITY_)?ADMIN|PGADMIN_DEFAULT)_PASSWORD$/;

/** The secrets of an application. A password without a name is not set, and stays empty. */
export interface Secrets {
  readonly names: ReadonlyMap<Password, string>;
  /** The text that stands for each named password in a template. */
  readonly references: ReadonlyMap<Password, string>;
  readonly generated: readonly string[];
}

/** Replaces the passwords in all variables and commands with their marks. */
export function hidePasswords(context: Context, services: readonly Service[]): void {
  const { passwords } = context;
  // Servers come first, so that a shared password is named after the server's variable.
  for (const service of services.toSorted((a, b) => Number(!a.server) - Number(!b.server))) {
    const { name, env, commands, entry } = service;
    readSecretFiles(context, service);
    for (const [key, { text, at }] of env) env.set(key, { text: passwords.hideValue(key, text, at), at });
    for (const [key, words] of commands) {
      commands.set(key, passwords.hideInWords(`${name.toUpperCase()}_PASSWORD`, words, entry.get(key).at));
    }
    // A health check may be the only place that shows a value to be a password.
    const check = entry.get("healthcheck").get("test");
    passwords.hideInWords(`${name.toUpperCase()}_PASSWORD`, check.texts(), check.at);
  }
}

/** Hides the passwords wherever else they stand, and names the remaining values that may be passwords. */
export function hideRepeatedPasswords(context: Context, services: readonly Service[]): void {
  const { passwords, notes, otherFiles } = context;
  // `postgres` may be the password, the user, the database and the host at once.
  const otherWords = services.flatMap(({ key, image, env }) => [
    key,
    image,
    ...[...env].filter(([name]) => /(?:USER|NAME|DB|DATABASE)$/i.test(name)).map(([, { text }]) => text),
  ]).join(" ");
  const hosts = services.flatMap((service) => [...hostsFor(service, services).keys()]);
  passwords.addPlainNames([...otherWords.split(/[ /:]/), ...hosts]);
  for (const { name, entry, build } of services) hideBuildArguments(context, name, entry, build, otherWords);
  const searched = otherFiles.map(({ path, text }) => ({ path, text: passwords.hideInFile("PASSWORD", text, path) }));
  for (const [index, { path, text }] of searched.entries()) {
    otherFiles[index] = { path, text: passwords.hideKnown(text, otherWords) };
    if (passwords.showsPrivate(otherFiles[index].text)) {
      notes.mention(path, "this file may have a password in plain text. Check it before you commit it");
    }
  }
  for (const service of services) {
    rewriteTexts(service, ({ text }) => passwords.hideKnown(text, otherWords));
    for (const [name, { text, at }] of service.env) {
      service.env.set(name, { text: passwords.hideSuspectWord(name, text, at), at });
    }
    const shown = [
      ...service.env.entries().filter(([name, { text }]) =>
        passwords.showsPrivate(text) || (isUnexplained(name, text) && !services.some(({ key }) => key === text))
      ),
      ...service.commands.entries().filter(([, words]) => words.some((word) => passwords.showsPrivate(word))),
    ].map(([key]) => key);
    if (service.build?.options.some((option) => passwords.showsPrivate(option))) shown.push("build");
    notes.plainValues(service.entry.at, service.name, shown);
  }
}

/** Names the passwords, and decides which of them Cell generates and which the user has to set. */
export function chooseSecrets({ passwords, notes, otherFiles }: Context, services: readonly Service[]): Secrets {
  const names = new Map<Password, string>();
  const references = new Map<Password, string>();
  const generated: string[] = [];
  const held = new Map(services.map((service) => [service, new Set(passwords.within(textsOf(service).join()))]));
  for (const password of passwords.all) {
    const holders = services.filter((service) => held.get(service)!.has(password));
    if (holders.length === 0) continue;
    const { at, value, isRequired, cut } = password;
    // A generated value would differ from the one in the file.
    const file = otherFiles.find(({ text }) => text.includes(password.mark));
    const form = needsCut(password, holders) ? `key of ${cut!.length + cut!.suffix.length} characters` : "value";
    const wanted = password.wanted ?? (file && `the ${form} that you write into ${file.path}`);
    const isGenerated = wanted === undefined &&
      (password.isRandom || holders.some((one) => isOwnedBy(one, password)) || isForMailCatcher(password, services));
    if (!isGenerated && (value ?? wanted) === undefined && !isRequired) {
      notes.mention(at, `${password.name} is not set, so it is left out. If it is needed, set it with cell secret set`);
      continue;
    }
    const isCut = file === undefined && needsCut(password, holders);
    // A variable with the secret's own name would get its whole value.
    const taken = new Set([...names.values(), ...isCut ? holders.flatMap(({ env }) => [...env.keys()]) : []]);
    const name = freeName(password, holders, taken);
    names.set(password, name);
    references.set(password, isCut ? `\${${name}:0:${cut!.length}}${cut!.suffix}` : `\${${name}}`);
    const commands = holders.map((one) => `cell secret set ${one.name} ${name} --new`);
    if (isGenerated) generated.push(name);
    else notes.demand(at, `set the secret ${name}${wanted ? ` to ${wanted}` : ""}`, ...commands);
    const [server] = holders;
    const isShared = services.some((other) => other !== server && !held.get(other)!.isDisjointFrom(held.get(server!)!));
    if (isGenerated && value !== undefined && server!.server && !isShared && services.some((other) => !other.server)) {
      notes.demand(
        at,
        `${name} gets a new value, and no other service has it in a variable. If code or a file has the old one, keep that`,
        ...commands,
      );
    }
  }
  return { names, references, generated };
}

/** Names all passwords, each differently. Those that are secrets keep the names of their secrets. */
export function nameAll({ passwords }: Context, secrets: Secrets): Map<Password, string> {
  const names = new Map(secrets.names);
  for (const password of passwords.all) {
    if (!names.has(password)) names.set(password, freeName(password, [], new Set(names.values())));
  }
  return names;
}

/** Whether a service decides a password itself, so that any value will do. */
function isOwnedBy(
  { image, server, env, commands, secretFiles }: Service,
  { mark, value, isRequired }: Password,
): boolean {
  if (server && [...commands.values()].flat().some((word) => word.includes(mark))) return true;
  const names = [...env].filter(([, { text }]) => text.includes(mark) || secretFiles.get(text) === mark).map(([name]) =>
    name.replace(/_FILE$/, "")
  );
  if (server) return names.some((name) => SERVER_VARIABLE.test(name));
  const program = image?.split("/").at(-1)?.toUpperCase() ?? "";
  const isOwnLogin = (name: string): boolean =>
    ADMIN_LOGIN.test(name) || (name === "PASSWORD" && EXAMPLE_VALUE.test(value ?? "")) ||
    (/^[A-Z]+_ADMIN_(?:PASSWORD|KEY)$/.test(name) &&
      new RegExp(`^${name.split("_")[0]}[A-Z]*(?:[:@]|$)`).test(program));
  // A login that is not set often means that there is none.
  return names.some((name) => SIGNING_KEY.test(name) || ((value !== undefined || isRequired) && isOwnLogin(name)));
}

/** Whether a password is sent only to a mail catcher of the file that checks none. */
function isForMailCatcher({ mark, value }: Password, services: readonly Service[]): boolean {
  const catchers = services.filter(({ server, env, commands }) =>
    server?.isMailCatcher && commands.size === 0 && !env.keys().some((name) => /AUTH(?:_FILE)?$|PASS/.test(name))
  );
  const hosts = services.flatMap(({ env }) =>
    [...env].filter(([, { text }]) => text.includes(mark)).map(([name]) =>
      env.get(name.replace(/PASS(?:WORD)?$/, "HOST"))?.text
    )
  );
  return value !== undefined && hosts.length > 0 && hosts.every((host) => catchers.some(({ name }) => name === host));
}

/** Whether a password is a key with an exact length. Only a template can cut a secret, and all uses have to agree. */
function needsCut({ cut, mark }: Password, holders: readonly Service[]): boolean {
  return cut !== undefined && holders.every(({ commands }) => ![...commands.values()].join().includes(mark)) &&
    holders.some(({ env }) =>
      [...env].some(([name, { text }]) => text.includes(mark) && /KEY|SECRET|CRYPT/i.test(name))
    );
}

/** A secret replaces a variable of its name, so the name must have no other meaning in its services. */
function freeName(password: Password, holders: readonly Service[], taken: ReadonlySet<string>): string {
  const base = password.name.replace(/\W/g, "_").replace(/^(?=\d|CELL_|$)/, "APP_");
  for (let count = 1;; count++) {
    const name = count === 1 ? base : `${base}_${count}`;
    if (!taken.has(name) && holders.every(({ env }) => !env.has(name) || env.get(name)!.text === password.mark)) {
      return name;
    }
  }
}

function readSecretFiles({ root, project, passwords }: Context, { entry, secretFiles }: Service): void {
  for (const item of entry.get("secrets").items()) {
    const source = item.shortOr("source").text() ?? "";
    const definition = root.get("secrets").get(source);
    const file = definition.get("file").text();
    const variable = definition.get("environment").text();
    // The value only identifies the password, which another service may have in a variable.
    const value = file
      ? tolerating(CellError, () => project.text(pathIn(project, definition, file)))?.trim()
      : definition.origin.variables.find(variable ?? "");
    const password = passwords.add(variable ?? source.toUpperCase(), value || undefined, definition.at);
    password.isRequired = true;
    secretFiles.set(posix.resolve("/run/secrets", item.get("target").text() ?? source), password.mark);
  }
}
