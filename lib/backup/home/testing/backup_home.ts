import { lstatSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { home, initHome } from "../../../host/home/mod.ts";
import { PACKAGE_FORMAT, SCHEMA_FILE } from "../../../package/format/manifest.ts";
import { writePackage } from "../../../package/store/write_package.ts";
import { StateStore } from "../../../state/mod.ts";
import { RELEASE, SETTINGS } from "../../../state/testing/sample_state.ts";

const SPECIES = "1".repeat(16);

/** Lays $CELL_HOME out with a service of this name: its package, its state and its data. */
export function fillHome(service: string): void {
  initHome({ nodeId: `node-of-${service}` });
  const manifest = { format: PACKAGE_FORMAT, service, entry: "a.ts", species: SPECIES, defaultClass: false } as const;
  const files = new Map([["service.js", `// ${service}`], [SCHEMA_FILE, "{}"]].map(([name, text]) => [
    name!,
    new TextEncoder().encode(text),
  ]));
  const { sha256 } = writePackage({ ...manifest, origins: {}, remoteImports: {}, imports: {} }, files);
  using store = StateStore.open(join(home(), "state.db"));
  const release = { ...RELEASE, package: sha256, species: SPECIES, env: { SECRET: service } };
  store.create(service, { ...SETTINGS, replicas: 2 }, release);
  mkdirSync(join(home(), "data", service, "empty"), { recursive: true, mode: 0o700 });
  writeFileSync(join(home(), "data", service, "notes.txt"), service, { mode: 0o600 });
}

/** Every file and folder of `folder` with its content: what must be the same when nothing has changed. */
export function contentsOf(folder = home()): { [path: string]: string } {
  const paths = readdirSync(folder, { recursive: true, encoding: "utf8" }).sort();
  return Object.fromEntries(paths.map((path) => {
    const found = lstatSync(join(folder, path));
    return [path, found.isFile() ? Bun.hash(readFileSync(join(folder, path))).toString() : "no file"];
  }));
}

/** Names of the services that are deployed, and of those that have data. */
export function servicesOf(folder = home()): { deployed: string[]; data: string[]; node: string } {
  using store = StateStore.open(join(folder, "state.db"));
  return {
    deployed: store.services().map(({ name }) => name),
    data: readdirSync(join(folder, "data")),
    node: /^id = "(.*)"/m.exec(readFileSync(join(folder, "node.toml"), "utf8"))?.[1] ?? "",
  };
}
