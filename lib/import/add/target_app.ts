import { basename, dirname, join, relative, resolve } from "node:path";
import { CellError, nameList, tolerating } from "../../base/mod.ts";
import { serviceNameOf } from "../../host/home/mod.ts";
import {
  configFile,
  programSettings,
  readConfigText,
  type ServiceConfig,
  serviceIdentity,
  type ServiceSource,
  serviceSource,
  sourceFolder,
} from "../../package/mod.ts";
import { appFolderAround, findServiceFolders, readApp } from "../../project/app/mod.ts";
import { serverOf } from "../compose/mod.ts";
import { SERVICES_FOLDER, setting, tomlText } from "../proposal/mod.ts";
import { type FileChange, newFile, withSetting } from "./file_change.ts";

/** A service of a `TargetApp`. */
export interface TargetService {
  readonly name: string;
  readonly config: ServiceConfig;
  /** The absolute path of its code. */
  readonly source: string;
  readonly file: FileChange;
}

/** The application that gets a database. For a single service, its files already have the changes that make it one. */
export interface TargetApp {
  readonly name: string;
  readonly folder: string;
  readonly hasPrefix: boolean;
  readonly file: FileChange;
  readonly services: readonly TargetService[];
  /** The services that get the database. */
  readonly clients: readonly TargetService[];
}

/** Reads the application around `path`, or the single service in it. Throws INVALID_ARGUMENT if `names` do not fit. */
export function readTargetApp(path: string, names: readonly string[], database: string): TargetApp {
  const folder = appFolderAround(path);
  if (folder === undefined) return appOfService(resolve(path), names, database);
  const app = readApp(folder);
  const services = app.services.map((service) => ({
    name: service.name,
    config: service.config,
    source: sourceFolder(service),
    file: unchanged(folder, service.folder),
  }));
  const here = app.services.find((service) => `${resolve(path)}/`.startsWith(`${service.folder}/`));
  const wanted = names.length === 0 && here !== undefined ? [here.name] : names;
  const clients = wanted.length === 0 ? obviousClients(services) : named(services, wanted);
  return {
    name: app.name,
    folder,
    hasPrefix: app.prefixed.length > 0,
    file: unchanged(folder, folder),
    services,
    clients,
  };
}

function unchanged(root: string, folder: string): FileChange {
  const path = relative(root, configFile(folder));
  const text = readConfigText(configFile(folder));
  return { path, from: text === undefined ? null : path, text: text ?? "", lines: [] };
}

function named(services: readonly TargetService[], names: readonly string[]): TargetService[] {
  const all = names.map((name) => {
    const found = services.find((service) => service.name === name) ??
      services.find(({ file }) => basename(dirname(file.path)) === basename(name));
    if (found !== undefined) return found;
    throw refusal(`there is no service ${name}, only ${nameList(services.map((service) => service.name))}`);
  });
  return [...new Set(all)];
}

/** Without names, the application has to have one program. Its web process and its workers share their sources. */
function obviousClients(services: readonly TargetService[]): TargetService[] {
  const programs = services.filter(({ config }) => {
    const { image, command, http } = programSettings(config);
    if (image !== undefined) return serverOf(image.reference) === undefined;
    return command !== undefined || config.entry !== undefined || http?.static === undefined;
  });
  if (new Set(programs.map(({ source }) => source)).size === 1) return programs;
  const names = (programs.length > 0 ? programs : services).map(({ name }) => name);
  throw refusal(`say which services use it, as in \`cell add DATABASE ${names[0]}\`. There are ${nameList(names)}`);
}

/** Moves the service's settings into a folder of their own. Its code stays, and its name keeps its data and secrets. */
function appOfService(folder: string, names: readonly string[], database: string): TargetApp {
  const old = unchanged(folder, folder);
  const { config, name: folderName } = serviceIdentity(folder, undefined);
  const read = (): ServiceSource => serviceSource(folder, undefined);
  const source = old.from === null ? tolerating(CellError, read) : read();
  if (source === undefined) {
    throw refusal(`${folder} has no cell.toml. Run cell import first, or go to the application's folder`);
  }
  if (old.from !== null && !source.hasConfig) throw refusal(`another user could have written ${configFile(folder)}`);
  if (source.kind === "site") throw refusal(`${folderName} is a static site, and runs no code that could use it`);
  const [inner] = findServiceFolders(folder);
  if (inner !== undefined) {
    throw refusal(
      `${relative(folder, inner)} has a cell.toml too, and would become a service. Move or remove that file`,
    );
  }
  const name = deployedName(
    folderName,
    config.name ?? (source.kind === "typescript" ? serviceNameOf(source.file) : folderName),
    names,
    database,
  );
  const moved = { ...old, path: join(SERVICES_FOLDER, name, "cell.toml") };
  const code = sourceFolder({ folder, config });
  const file = withSetting(
    withSetting(moved, ["cell", "name"], name),
    ["cell", "source"],
    join("../..", config.source ?? "."),
  );
  const services = [{ name, config, source: code, file }];
  const appText = tomlText(setting("app", "name", name, `The services are in ${SERVICES_FOLDER}/.`));
  return {
    name,
    folder,
    hasPrefix: false,
    file: newFile(old.path, appText),
    services,
    clients: named(services, [name, ...names]),
  };
}

/** A deploy of the folder and a deploy of its source file may give the service different names. */
function deployedName(ofFolder: string, ofFile: string, given: readonly string[], database: string): string {
  if (ofFolder === ofFile) return ofFolder;
  const name = [ofFolder, ofFile].find((one) => given.includes(one));
  if (name !== undefined) return name;
  throw refusal(
    `the service is named ${ofFolder} if you deploy its folder, and ${ofFile} if you deploy its file. ` +
      `Its data belongs to the name that it runs under. Run cell add ${database} ${ofFolder}, or cell add ${database} ${ofFile}`,
  );
}

/** The error for a project that cannot get the database. */
export function refusal(why: string): CellError {
  return new CellError("INVALID_ARGUMENT", `adding a database: ${why}`);
}
