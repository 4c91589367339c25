import { basename, join } from "node:path";
import { attempting } from "../../base/mod.ts";
import { parseToml, type TomlTable, valueAt } from "../../host/toml/mod.ts";
import type { ProjectFolder } from "../proposal/mod.ts";
import { embeddedAssets } from "./embedded_assets.ts";
import { commandWithEnvFile } from "./needed_env_file.ts";
import { outsideDataTodos } from "./outside_data.ts";
import { BUILD_FOLDER, type Language, type Recipe, when } from "./recipe.ts";
import { portTodos, readSources, settingsOf } from "./sources.ts";
import { sqlxTodos } from "./sqlx.ts";
import { writtenPaths } from "./written_paths.ts";

const WEB_CRATE = /^(?:\[dependencies\.)?(?:axum|actix-web|rocket|warp|hyper|poem|salvo|tide|tiny_http|loco-rs)\b/m;
const LISTENS = /TcpListener::bind|Server::(?:bind|http|new)|\.bind\(|SocketAddr::from|warp::serve/;
const FIXED_PORT = /"(?:localhost|[\d.]+):\d{2,5}"|(?:\]|"),\s*\d{4,5}\)/;
/** Matches the folder of rust-embed or include_dir, which counts from the package. */
const EMBEDDED = /(?:#\[folder *= *|include_dir!\()"(?:\$CARGO_MANIFEST_DIR\/)?([^"$]+)"/g;
const BINARIES = `${BUILD_FOLDER}/bin`;

/** A program that Cargo builds. */
interface Binary {
  readonly name: string;
  readonly folder: string;
  /** The text of its `Cargo.toml`. */
  readonly manifest: string;
}

/** Projects with a `Cargo.toml`. Cargo builds only for the machine that deploys. */
export const CARGO: Language = {
  name: "cargo",
  markers: ["Cargo.toml"],
  programs: /\btarget\/release\/|^cargo run\b/,
  imageBuild: /\bcargo +(?:build|install|chef)/,
  recipe,
};

function recipe(project: ProjectFolder, given?: string): Recipe | undefined {
  const members = [valueAt(manifestOf(project, "."), ["workspace", "members"]) ?? []].flat().map(String)
    .flatMap((one) => one.endsWith("/*") ? project.list(one.slice(0, -2)).map((name) => one.slice(0, -1) + name) : one);
  const binaries = [...new Set([".", ...members])].flatMap((folder) => binariesIn(project, folder));
  const main = binaries.find(({ name }) => given?.split(/[\s/]/).includes(name)) ??
    binaries.find(({ manifest }) => WEB_CRATE.test(manifest)) ?? binaries[0];
  if (main === undefined) return undefined;
  const sources = readSources(project, /\.rs$/, join(main.folder, "src"));
  const program = `${BINARIES}/${main.name}`;
  const isRocket = /^rocket\b/m.test(main.manifest);
  const line = given?.replace(/(?:\.\/)?target\/release\//, `${BINARIES}/`).replace(
    /^cargo run\b.*?(?: --(?= )|$)/,
    program,
  );
  const others = binaries.filter((one) => one !== main).map(({ name }) => name);
  const options = [...when(project.hasFile("Cargo.lock"), "--locked"), "--force", "--no-track", "--root", BUILD_FOLDER];
  const withSettings = [...sources, ...settingsOf(project)];
  const embedded = sources.flatMap(({ text }) =>
    [...text.matchAll(EMBEDDED)].map(([, path]) => join(main.folder, path!))
  );
  const assets = embeddedAssets(project, embedded);
  return {
    title: `A Rust program, built from ${join(main.folder, "Cargo.toml")}`,
    build: [...assets.build, [
      ...["env", "NODE_PLATFORM={platform}", ...when(project.hasFolder(".sqlx"), "SQLX_OFFLINE=true")],
      ...["cargo", "install", "--path", main.folder, "--bin", main.name, ...options],
    ]],
    buildComment:
      "Cargo builds for this machine. Because of {platform}, a deploy refuses nodes that cannot run the result.",
    ...commandWithEnvFile(
      line ?? (isRocket ? `env ROCKET_ADDRESS={host} ROCKET_PORT={port} ${program}` : program),
      sources,
    ),
    files: [program],
    exclude: ["target", ...assets.exclude],
    data: writtenPaths(project, withSettings),
    http: WEB_CRATE.test(main.manifest) || sources.some(({ text }) => LISTENS.test(text)) ? {} : undefined,
    todos: [
      ...when(
        !isRocket && !line?.includes("{port}"),
        ...portTodos(sources, LISTENS, 'format!("127.0.0.1:{}", std::env::var("PORT").unwrap())', FIXED_PORT),
      ),
      ...outsideDataTodos(withSettings),
      ...sqlxTodos(project, sources),
      ...when(given === undefined && others.length > 0, {
        text: `Only ${main.name} is deployed, and none of ${
          others.join(", ")
        }. For several, write a Procfile and import again.`,
        isEssential: true,
      }),
      { text: "The nodes need the system and the processor of the machine that deploys.", isEssential: false },
    ],
  };
}

/** The programs of a package, the one for `cargo run` first. */
function binariesIn(project: ProjectFolder, folder: string): Binary[] {
  const manifest = manifestOf(project, folder);
  const declared = [manifest["bin"] ?? []].flat().map(Object);
  const isUndeclared = (path: string): boolean => !declared.some((one) => one.path === path);
  const names = [
    valueAt(manifest, ["package", "default-run"]),
    ...when(
      project.hasFile(join(folder, "src/main.rs")) && isUndeclared("src/main.rs"),
      valueAt(manifest, ["package", "name"]),
    ),
    ...declared.map(({ name }) => name),
    ...project.list(join(folder, "src/bin")).filter((name) => isUndeclared(`src/bin/${name}`)).map((name) =>
      basename(name, ".rs")
    ),
  ];
  return [...new Set(names)].filter((name) => typeof name === "string" && /^\w[\w-]*$/.test(name))
    .map((name) => ({ name, folder, manifest: project.text(join(folder, "Cargo.toml")) ?? "" }));
}

function manifestOf(project: ProjectFolder, folder: string): TomlTable {
  const file = join(folder, "Cargo.toml");
  const text = project.text(file) ?? "";
  return attempting(`reading ${file}`, "INVALID_ARGUMENT", () => parseToml(text) as TomlTable);
}
