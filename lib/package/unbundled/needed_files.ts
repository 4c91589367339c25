import { existsSync, readdirSync, readFileSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, dirname, extname, join, relative, resolve } from "node:path";
import { CellError, didYouMean, orElse } from "../../base/mod.ts";
import { loadCompiler } from "../../schema/typescript/mod.ts";
import { findAbove, UntrustedImports, UntrustedPackageFilter } from "../../host/file_trust/mod.ts";
import {
  type Edge,
  type ImportGraph,
  importGraph,
  isInstalled,
  locationDependence,
  SCRIPT_NAME,
} from "../bundler/mod.ts";
import type { CodeRequest } from "./packed_code.ts";
import { baseOf, exclusionsOf, filesMatching, hasDotName, isInside, kindOf, matcherOf } from "./file_patterns.ts";
import {
  dependenciesOf,
  filesOfPackage,
  findPackage,
  generatedFolderOf,
  type NpmManifest,
  npmManifestOf,
  packageFolderOf,
  packageInSpecifier,
} from "./npm_packages.ts";
import { type Reference, referenceReader, type Requirement } from "./file_references.ts";
import { type Hook, hooksOf, programSettings } from "../config/mod.ts";
import { listStaticFolder } from "./folder_files.ts";
import { isJournal } from "./database_files.ts";
import { DeclaredPaths } from "./declared_paths.ts";
import { TreeContent } from "./tree_layout.ts";
import { hookFiles } from "./hook_files.ts";

/** The extensions that an import without one may resolve to. */
const IMPORTABLE = "{ts,tsx,mts,cts,js,jsx,mjs,cjs,json}";
/** Matches tests and declarations, which are never the target of a computed import. */
const NO_MODULE = /\.(?:test|spec|d)\.[cm]?[jt]sx?$/;
const TEXT = /["'`]([@\w][\w@./-]*)["'`]/g;
const FILES_ADVICE = 'Name what it needs in cell.toml: [cell] files = ["FOLDER/**"]';
const STATE_ADVICE = "Write by a relative path: the working directory outlasts restarts and releases";
const DATA_ADVICE = "Or name the path in [cell] writable";

/** Finds the files that a service needs, from its imports, its paths, its `cell.toml` and the manifests of its packages. */
export class NeededFiles {
  readonly content = new TreeContent();
  readonly declared: DeclaredPaths;
  /** The service's file, without links in its path. */
  readonly entry: string;
  /** The folder of the nearest package.json, else that of the service's file. */
  readonly projectFolder: string;
  readonly services = new Set<string>();
  /** The imports of npm packages by the user's files, in the order of the source. */
  readonly packageImports: Edge[] = [];
  /**
   * The folders of the npm packages that are included whole, each mapped to the folder of the package that needs it, if
   * any.
   */
  readonly wholePackages = new Map<string, string | undefined>();
  /** The files that appear in the service's working directory, by their path there. */
  readonly shown = new Map<string, string>();
  /** The user's files and folders that were included because code names or opens them. */
  readonly named = new Set<string>();
  readonly warnings: string[] = [];
  readonly #hidden: UntrustedPackageFilter;
  readonly #foreign: UntrustedImports;
  readonly #project: NpmManifest;
  readonly #visited = new Set<string>();
  /** The code files that were found through a path and not through an import. */
  readonly #scripts = new Set<string>();
  /** The extensions of the non-code files that were found by their path. */
  readonly #extensions = new Set<string>();
  /** The paths that the user's code writes to. */
  readonly #written = new Set<string>();
  /** Whether `[cell] files` leaves a path out with a `!`. */
  readonly #isExcluded: (path: string) => boolean;

  constructor(readonly request: CodeRequest) {
    this.entry = realpathSync(request.file);
    this.declared = new DeclaredPaths(request.configFolder, request.config.writable);
    this.#hidden = new UntrustedPackageFilter(this.entry);
    this.#foreign = new UntrustedImports(this.entry);
    this.projectFolder = dirname(findAbove(this.entry, "package.json").path ?? this.entry);
    this.#project = npmManifestOf(this.projectFolder);
    const matches = matcherOf(request.configFolder, exclusionsOf(request.config.files ?? []));
    const isLeftOut = matcherOf(request.configFolder, request.config.exclude ?? []);
    this.#isExcluded = (path) =>
      isLeftOut(path) ||
      (!isInstalled(path) && [path, realpathSync(path)].some((one) => matches(one) || isLeftOut(one)));
  }

  /**
   * Collects the needed files. Throws INVALID_ARGUMENT for errors in the source, and for entries of `cell.toml` that
   * match nothing.
   */
  async find(): Promise<void> {
    const { files = [], external = [] } = this.request.config;
    await this.#visit(await this.#graphOf([this.entry], isInstalled));
    this.#addConfigured(files);
    this.#addStatic();
    for (const file of this.declared.files()) if (!this.#isExcluded(file)) this.content.add(file);
    for (const hook of hooksOf(this.request.config)) await this.#addHook(hook);
    for (const name of external) this.#addExternal(name);
    for (let followed = 0; followed < this.#scripts.size;) {
      const entries = [...this.#scripts].slice(followed);
      followed += entries.length;
      // Tolerate errors in the scripts that the code names by path. Such a script may be meant for a browser instead of
      // a worker, and then need not be a valid module here.
      await this.#visit(await this.#graphOf(entries, () => true));
    }
  }

  /** Includes an npm package with all its files, and the packages that it may load. */
  addPackage(path: string, dependent?: string): void {
    const folder = this.content.follow(path);
    if (this.wholePackages.has(folder)) return;
    this.wholePackages.set(folder, dependent);
    for (const file of filesOfPackage(folder)) if (!this.#isExcluded(file)) this.content.add(file);
    const generated = generatedFolderOf(folder);
    if (generated !== undefined) this.addPackage(generated, folder);
    for (const name of dependenciesOf(folder, this.#project)) {
      const found = findPackage(name, folder, this.#hidden);
      if (found !== undefined) this.addPackage(found, folder);
    }
  }

  /** Includes a file, and each package.json above it that affects its imports. Returns the file's real path. */
  addFile(path: string): string {
    const file = this.content.add(path);
    const top = packageFolderOf(file) ?? dirname(findAbove(file, "package.json").path ?? file);
    for (let folder = dirname(file); folder.length >= top.length && folder !== "/"; folder = dirname(folder)) {
      const manifest = join(folder, "package.json");
      if (!this.content.files.has(manifest) && existsSync(manifest) && !this.#hidden.has(manifest)) {
        this.content.add(manifest);
      }
    }
    return file;
  }

  /** Includes a file that an npm package opened, if it is installed or inside the project. */
  addOpened(path: string): void {
    const isOfProject = isInside(path, this.projectFolder) && !hasDotName(this.projectFolder, path);
    if (!isInstalled(path) && !isOfProject) return;
    if (kindOf(path) !== "file" || !this.#counts(path) || this.#isExcluded(path)) return;
    if (!isInstalled(path) && !this.content.files.has(path)) this.named.add(path);
    this.addFile(path);
  }

  #graphOf(entrypoints: string[], mayBeUnreadable: (file: string) => boolean): Promise<ImportGraph> {
    // Ignore tree-shaking annotations, since the runtime loads every imported file, even those that a bundle would
    // drop.
    const config = { entrypoints, ignoreDCEAnnotations: true, splitting: true, naming: "[name]-[hash].[ext]" };
    const { options, macroCommand } = this.request;
    return importGraph({ source: this.entry, options, config, macroCommand, mayBeUnreadable });
  }

  async #visit({ files, edges, services, unreadable, macros }: ImportGraph): Promise<void> {
    // Include the modules that define macros, because in an unbundled package the runtime calls the macros when it
    // loads the files.
    for (const module of macros.modules) this.#scripts.add(module);
    for (const service of services) this.services.add(service);
    const own: string[] = [];
    for (const file of files.filter((file) => !this.#visited.has(file) && kindOf(file) === "file")) {
      this.#visited.add(file);
      this.addFile(file);
      const folder = file === this.entry ? undefined : packageFolderOf(file);
      if (folder === undefined) own.push(file);
      else if (!this.wholePackages.has(folder) && (unreadable.has(file) || locationDependence(file) !== undefined)) {
        this.addPackage(folder);
      }
    }
    for (const edge of edges) this.#followImport(edge);
    for (const file of own) this.#visitOwn(file, unreadable.get(file));
    await this.#followReferences(own.filter((file) => SCRIPT_NAME.test(file) && !unreadable.has(file)), edges);
  }

  /** Includes the symbolic links that an import resolves through. */
  #followImport(edge: Edge): void {
    const { importer, specifier, file } = edge;
    const name = packageInSpecifier(specifier);
    if (name === undefined) {
      const path = resolve(dirname(importer), specifier);
      for (const meant of [path, path + extname(file)]) if (existsSync(meant)) this.content.follow(meant);
      return;
    }
    const found = findPackage(name, importer, this.#hidden);
    if (found === undefined) return;
    const manifest = join(this.content.follow(found), "package.json");
    if (existsSync(manifest)) this.content.add(manifest);
    if (!isInstalled(importer) && isInstalled(file) && SCRIPT_NAME.test(file)) this.packageImports.push(edge);
  }

  #visitOwn(file: string, problem: string | undefined): void {
    if (problem !== undefined && this.named.has(file)) {
      this.warnings.push(`${file}: it is packed without its imports: ${problem}`);
    }
    if (basename(file) !== "package.json" && (SCRIPT_NAME.test(file) || file.endsWith(".json"))) {
      this.#addNamedPackages(file);
    }
  }

  /** Includes the files that the user's code refers to, apart from the imports that the bundler followed. */
  async #followReferences(files: readonly string[], edges: readonly Edge[]): Promise<void> {
    const dependent = new Set(files.filter((file) => locationDependence(file) !== undefined));
    if (dependent.size === 0 && !this.packageImports.some(({ isRequired }) => isRequired)) return;
    const read = referenceReader(await loadCompiler(), edges);
    const found = files.map((file) => ({ file, ...read(file) }));
    for (const { kind, pattern } of found.flatMap(({ references }) => references)) {
      if (kind === "write") this.#written.add(pattern!);
    }
    for (const { file, references, requirements } of found) {
      // Follow path references in every file, since any file may use a folder path that another one exports. Follow
      // computed imports only in files that would not work in a bundle.
      const open = references.filter(({ kind }) => dependent.has(file) || kind !== "import");
      for (const reference of open) this.#addReference(reference, file);
      for (const same of Map.groupBy(requirements, ({ specifier }) => specifier).values()) {
        this.#addRequired(same.find(({ isLazy }) => !isLazy) ?? same[0]!, file, edges);
      }
    }
  }

  #addRequired({ place, specifier, isLazy }: Requirement, importer: string, edges: readonly Edge[]): void {
    const followed = edges.filter((edge) => edge.importer === importer && edge.specifier === specifier);
    for (const edge of followed.filter((edge) => edge.isRequired && this.packageImports.includes(edge))) {
      this.packageImports[this.packageImports.indexOf(edge)] = { ...edge, isLazy };
    }
    if (followed.some(({ isRequired }) => isRequired)) return;
    const found = findPackage(packageInSpecifier(specifier) ?? specifier, importer, this.#hidden);
    const file = found === undefined ? undefined : orElse(() => createRequire(importer).resolve(specifier), undefined);
    if (file === undefined) {
      return void this.warnings.push(
        `${place}: ${specifier} is not installed, so this import fails when it is reached`,
      );
    }
    this.addPackage(found!);
    this.#followImport({ importer, specifier, file, isRequired: true, isLazy });
  }

  /**
   * Includes the dependencies that a file names in a string without importing them, such as a transport, a driver or a
   * view engine.
   */
  #addNamedPackages(file: string): void {
    const text = readFileSync(file, "utf8").replace(/\b(?:from|import|require)\s*\(?\s*["'][^"'\n]+["']/g, "");
    this.#addDependencies([...text.matchAll(TEXT)].map(([, specifier]) => packageInSpecifier(specifier!) ?? ""), file);
  }

  /** Includes those of `names` that are dependencies of the project, or of the workspace package of `file`. */
  #addDependencies(names: readonly string[], file: string): void {
    const nearest = npmManifestOf(dirname(findAbove(file, "package.json").path ?? file));
    const known = Object.assign(
      {},
      ...[this.#project, nearest].flatMap((one) => [one.dependencies, one.optionalDependencies]),
    );
    for (const name of names) {
      const found = Object.hasOwn(known, name) ? findPackage(name, file, this.#hidden) : undefined;
      if (found !== undefined) this.addPackage(found);
    }
  }

  #addReference({ place, pattern, kind }: Reference, file: string): void {
    if (kind === "worker") return this.#addWorker(pattern!.slice(1), place);
    if (pattern !== undefined && this.declared.has(pattern)) return;
    if (kind === "write") {
      return void this.warnings.push(
        `${place}: this writes beside the source, where deployed files are read-only. ${STATE_ADVICE}. ${DATA_ADVICE}`,
      );
    }
    const base = pattern === undefined ? undefined : baseOf(pattern);
    const isAround = base !== undefined && isInside(dirname(file), base);
    if (base === undefined || (isAround && (/^[/*]*$/.test(pattern!.slice(base.length)) || !this.#isOwn(base, file)))) {
      // Do not warn if cell.toml sets `files` (or, for an import, `external`), which shows that the user has considered
      // such files.
      if (this.request.config.files !== undefined || (kind === "import" && this.request.config.external)) return;
      const what = kind === "import" ? "the name of this import" : "the path that this makes from its own folder";
      return void this.warnings.push(`${place}: ${what} is only known when it runs. ${FILES_ADVICE}`);
    }
    const folder = packageFolderOf(base);
    if (folder !== undefined && kindOf(folder) === "folder") return this.addPackage(folder);
    // "./part" may be part.ts, and so may "./part.js".
    const patterns = [pattern!, pattern!.replace(/\.([cm]?)js$/, ".$1ts")];
    if (kind === "import") patterns.push(`${pattern}.${IMPORTABLE}`);
    const meant = patterns.flatMap(filesMatching).filter((path) =>
      !basename(path).startsWith(".env") && (path === pattern || !NO_MODULE.test(path)) && this.#counts(path) &&
      !this.#isExcluded(path) && !this.#written.has(path)
    );
    const { found = [], outside = [] } = Object.groupBy(meant, (path) => {
      const real = realpathSync(path);
      const isNamed = kindOf(base) !== "folder" || isInside(real, realpathSync(base));
      return isNamed || isInstalled(real) || this.#isOwn(real, file) ? "found" : "outside";
    });
    const unasked = outside.find((path) =>
      !matcherOf(this.request.configFolder, this.request.config.files ?? [])(path)
    );
    if (unasked !== undefined) {
      const list = JSON.stringify([relative(this.request.configFolder, unasked)]);
      throw new CellError(
        "INVALID_ARGUMENT",
        `${place}: this may read ${unasked}, where a link leads out of the project. To pack it, write into cell.toml: ` +
          `[cell] files = ${list}. If the service does not need it: exclude = ${list}`,
      );
    }
    for (const path of found) this.#addByPath(path);
    // A pattern that starts at the source's own folder or above may match unintended files, so the deploy's note lists
    // each file instead of the pattern.
    for (const name of found.length <= 1 || isAround ? found : [pattern!]) this.named.add(name);
    if (kind === "path" && kindOf(base) === "folder" && readdirSync(base).length === 0) {
      this.warnings.push(`${place}: the empty folder ${base} is not packed. ${STATE_ADVICE}`);
    }
    if (meant.length === 0 && kind === "import") {
      this.warnings.push(`${place}: no file matches this import: ${pattern}`);
    }
  }

  /** Whether a path lies in the project, or in the workspace package that `file` belongs to. */
  #isOwn(path: string, file: string): boolean {
    const nearest = dirname(findAbove(file, "package.json").path ?? file);
    return [...this.#workingFolders(), nearest].some((folder) => isInside(path, folder));
  }

  #addWorker(path: string, place: string): void {
    const folder = this.#workingFolders().find((folder) => kindOf(join(folder, path)) === "file");
    if (folder === undefined) return void this.warnings.push(`${place}: the worker ${path} was not found`);
    this.#addByPath(join(folder, path));
    this.named.add(join(folder, path));
    this.#show(join(folder, path));
  }

  #addConfigured(patterns: readonly string[]): void {
    const included = patterns.filter((pattern) => !pattern.startsWith("!"));
    for (const pattern of included) {
      const found = filesMatching(resolve(this.request.configFolder, pattern)).filter((path) => this.#counts(path));
      if (found.length === 0) {
        throw new CellError(
          "INVALID_ARGUMENT",
          `[cell] files: no file matches ${JSON.stringify(pattern)} in ${this.request.configFolder}`,
        );
      }
      for (const path of found.filter((path) => !this.#isExcluded(path))) {
        this.#addByPath(path);
        this.#show(path);
      }
    }
  }

  async #addHook(hook: Hook): Promise<void> {
    const { script, others } = hookFiles(this.request.configFolder, hook);
    if (script !== undefined) await this.#visit(await this.#graphOf([this.addFile(script)], isInstalled));
    for (const path of others) {
      this.#addByPath(path);
      this.#show(path);
    }
  }

  /** Scripts among the static files are for browsers, so their imports are not followed. */
  #addStatic(): void {
    const { config, configFolder } = this.request;
    const name = programSettings(config).http?.static;
    if (name === undefined) return;
    const { files, links } = listStaticFolder(configFolder, name, config);
    this.content.follow(join(configFolder, name));
    for (const file of files) if (!this.#isExcluded(file)) this.content.add(file);
    for (const link of links) this.content.addLinkToContent(link);
  }

  #addExternal(name: string): void {
    const found = packageInSpecifier(name) === name ? findPackage(name, this.entry, this.#hidden) : undefined;
    if (found !== undefined) return this.addPackage(found);
    const near = didYouMean(name, Object.keys(this.#project.dependencies ?? {}).filter((other) => other !== name));
    throw new CellError(
      "INVALID_ARGUMENT",
      `[cell] external: no package ${name} is installed for ${this.entry}.${
        near || ` Install it: npm install ${name}`
      }`,
    );
  }

  #addByPath(path: string): void {
    const file = this.addFile(path);
    if (SCRIPT_NAME.test(file) && !NO_MODULE.test(file)) this.#scripts.add(file);
    // Express loads the view engine that the extension of a view names.
    else if (!this.#extensions.has(extname(file))) {
      this.#extensions.add(extname(file));
      this.#addDependencies([extname(file).slice(1)], this.entry);
    }
  }

  /** Makes a file appear in the working directory, at the relative path that it has on the developer's machine. */
  #show(path: string): void {
    const folder = this.#workingFolders().find((folder) => path.startsWith(`${folder}/`));
    if (folder === undefined) return;
    this.shown.set(relative(folder, path), this.content.follow(path));
  }

  #workingFolders(): string[] {
    return [this.request.configFolder, this.projectFolder];
  }

  #counts(path: string): boolean {
    return !this.#hidden.has(path) && !this.#foreign.has(path) && !isJournal(path);
  }
}
