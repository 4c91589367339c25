/**
 * Lets `-r` of an install name the lock file of Poetry, Pipenv or uv. That tool exports the versions, markers and hashes.
 *
 * Turned down: installing an exported `requirements.txt` as it is. It has no source for each package, so pip would ask
 * every index for every name, and the public one for a private name. uv exports URLs instead. The export of the others
 * is split into a file for each source. Also turned down: their own installs, which serve only this machine's Python.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { amended, attempting, CellError, toCellError } from "../../base/mod.ts";
import { isTable, parseToml, valueAt } from "../../host/toml/mod.ts";
import { ordinaryRequirements } from "./local_requirements.ts";
import type { Command } from "./target_commands.ts";

/** The lock files that an install may name. */
export const LOCK_FILES: readonly string[] = ["poetry.lock", "Pipfile.lock", "uv.lock"];
/** Matches the words of an install that choose among the locked packages, and so belong to the export. */
export const EXPORT_OPTION = /^--(?:with|extras?|group|categories|no-emit-package)=/;

const OMITTED = "--no-emit-package=";
const INDEX_LINE = /^(?:-i|--index-url|--extra-index-url) +(\S+)/;
const PUBLIC_INDEX = /^https:\/\/pypi\.(?:python\.)?org\/simple\/?$/;

/** What an install wants of a lock file. */
export interface LockRequest {
  readonly installer: "pip" | "uv";
  /** The words that match `EXPORT_OPTION`. */
  readonly options: readonly string[];
  /** A private folder for the exports, which may have the password of an index. */
  readonly scratch: string;
}

/** Runs the tools of the project in `folder`. */
interface Tools {
  readonly folder: string;
  ask(command: Command, stdoutFile?: string): Promise<void>;
}

/** Finds the index of a pinned package, given the URLs that its export lists. Undefined stands for the public one. */
type IndexFinder = (name: string, line: string, indexes: readonly string[]) => string | undefined;

/**
 * Returns files that together list all packages of `lock`, and are installed one by one. Throws INVALID_ARGUMENT if the
 * installer does not suit the lock file, and FAILED_PRECONDITION if the export fails.
 */
export async function exportLock(lock: string, request: LockRequest, tools: Tools): Promise<string[]> {
  const { installer, options, scratch } = request;
  if ((lock === "uv.lock") !== (installer === "uv")) {
    const right = installer === "uv" ? "python3 -m pip" : "uv pip";
    throw new CellError("INVALID_ARGUMENT", `[cell] build: install ${lock} with \`${right} install -r ${lock}\``);
  }
  if (lock === "uv.lock") return [await exportUrls(request, tools)];
  if (lock === "Pipfile.lock" && !existsSync(join(tools.folder, lock))) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `[cell] build in ${tools.folder}: there is no ${lock}. Run: pipenv lock`,
    );
  }
  const exported = join(scratch, "exported.txt");
  const chosen = options.filter((option) => !option.startsWith(OMITTED));
  if (lock === "Pipfile.lock") await tools.ask(["pipenv", "requirements", "--hash", ...chosen], exported);
  else {
    await tools.ask(["poetry", "export", "--with-credentials", `--output=${exported}`, ...chosen]).catch((error) => {
      const failure = toCellError(error);
      const advice = "If Poetry lacks the command export, add it: poetry self add poetry-plugin-export";
      throw amended(failure, { message: `${failure.message}.\n${advice}` });
    });
  }
  const indexOf = attempting(`reading ${lock}`, "INVALID_ARGUMENT", () => {
    const text = readFileSync(join(tools.folder, lock), "utf8");
    return lock === "Pipfile.lock" ? pipenvIndexes(JSON.parse(text)) : poetryIndexes({ ...parseToml(text) });
  });
  const omitted = options.filter((option) => option.startsWith(OMITTED)).map((word) => nameOf(word.split("=")[1]!));
  return splitBySource(readFileSync(exported, "utf8"), indexOf, omitted).map((text, index) => {
    const file = join(scratch, `source-${index + 1}.txt`);
    writeFileSync(file, text);
    return file;
  });
}

/** Has uv export the URLs and hashes as a `pylock.toml` (PEP 751). */
async function exportUrls({ options, scratch }: LockRequest, { folder, ask }: Tools): Promise<string> {
  const file = join(scratch, "pylock.toml");
  const frozen = existsSync(join(folder, "uv.lock")) ? ["--frozen"] : [];
  const selection = ["--no-dev", "--no-emit-project", "--no-editable", ...options];
  await ask(["uv", "export", "--format=pylock.toml", ...frozen, ...selection], file);
  const text = readFileSync(file, "utf8")
    // uv would compare this with the Python of this machine, and not with that of the nodes.
    .replace(/^requires-python = .*\n/m, "")
    .replace(/(?<=[{,] path = )"(?:[^"\\]|\\.)*"/g, (path) => JSON.stringify(resolve(folder, JSON.parse(path))));
  writeFileSync(file, text);
  return file;
}

/** Returns the texts of files of requirements, each of which names at most one index. */
function splitBySource(exported: string, indexOf: IndexFinder, omitted: readonly string[]): string[] {
  const lines = ordinaryRequirements(exported).replace(/\\\r?\n/g, "").split("\n").map((line) => line.trim());
  const indexes = lines.flatMap((line) => INDEX_LINE.exec(line)?.[1] ?? []);
  // A folder or git URL needs an index for the tools of its build.
  const main = lines.flatMap((line) => /^(?:-i|--index-url) +(\S+)/.exec(line)?.[1] ?? [])[0];
  // Poetry writes the password here too, and pip would print it.
  const trusted = lines.filter((line) => line.startsWith("--trusted-host")).map((line) => line.replace(/ .*@/, " "));
  const requirements = lines.filter((line) => /^[^-#]/.test(line) && !omitted.includes(nameOf(line)));
  const groups = Map.groupBy(requirements, (line) => {
    const index = /^[\w.-]+(?:\[.*?\])? *==/.test(line) ? indexOf(nameOf(line), line, indexes) : main;
    // Public packages come from where pip is configured to look, which may be a mirror.
    const source = index === undefined || PUBLIC_INDEX.test(index) ? "" : `--index-url ${index}`;
    // One hash makes pip demand them of a whole file, and a folder or git URL has none.
    return `${source}\n${line.includes("--hash=") ? "--require-hashes" : ""}`;
  });
  return [...groups].map(([head, group]) => [head, ...trusted, ...group, ""].join("\n"));
}

function poetryIndexes(lock: Record<string, unknown>): IndexFinder {
  const packages = [lock["package"]].flat().filter(isTable);
  return (name, line, indexes) => {
    const version = /== *([^\s;]+)/.exec(line)?.[1];
    const same = packages.filter((one) => nameOf(String(one["name"])) === name && one["version"] === version);
    // Markers can choose among several sources of one version.
    const found =
      same.find((one) => [one["files"]].flat().filter(isTable).some(({ hash }) => line.includes(`${hash}`))) ??
        same.find((one) => "source" in one);
    const url = valueAt(found ?? {}, ["source", "url"]);
    // Only the export has the credentials.
    return typeof url === "string" ? indexes.find((index) => plainUrl(index) === plainUrl(url)) ?? url : undefined;
  };
}

function pipenvIndexes(lock: Record<string, unknown>): IndexFinder {
  const sources = [valueAt(lock, ["_meta", "sources"])].flat().filter(isTable).map(({ name }) => name);
  const packages = Object.values(lock).filter(isTable).flatMap((category) => Object.entries(category));
  return (name, _, indexes) => {
    const source = packages.flatMap(([key, one]) => nameOf(key) === name && isTable(one) ? one["index"] ?? [] : [])[0];
    if (source === undefined) return indexes[0];
    // The export lists the sources in their order, with their variables in pip's syntax.
    const index = indexes[sources.indexOf(source)];
    if (index !== undefined || source === "pypi") return index;
    throw new CellError("INVALID_ARGUMENT", `Pipfile.lock takes ${name} from ${source}, which is none of its sources`);
  };
}

function plainUrl(url: string): string {
  return url.replace(/\/\/[^/]*@/, "//").replace(/\/+$/, "");
}

function nameOf(requirement: string): string {
  return /^[\w.-]*/.exec(requirement)![0].toLowerCase().replace(/[-_.]+/g, "-");
}
