/** The little that Cell reads of a Dockerfile: its mounts, and what Debian's buildah would take otherwise than Docker. */
import { posix } from "node:path";

/** The space between two words. A backslash continues the line, also past comments. */
const GAP = String.raw`(?:[ \t]|\\[ \t]*\r?\n(?:[ \t]*(?:#.*)?\r?\n)*)+`;
const LINE_START = String.raw`(?<!\\[ \t]*\r?\n)^[ \t]*`;
/** Matches an instruction's name with its options. */
const OPTIONS = new RegExp(String.raw`${LINE_START}(?:RUN|COPY|ADD)(?:${GAP}--[^\s\\]+)+`, "gim");
/** Its groups are the start, the base, and the part that names the stage. */
const FROM = new RegExp(String.raw`(${LINE_START}FROM(?:${GAP}--\S+)*${GAP})([^\s\\]+)(${GAP}AS${GAP}\S+)?`, "gim");
/** The syntax that only a newer buildah has. */
const NEWER_SYNTAX = {
  "a here-document": /^[ \t]*(?:RUN|COPY)\b.*\s<<-?["']?\w/im,
  "a secret with env=": /--mount=\S*\benv=/,
  "--parents": /^[ \t]*COPY\b.*\s--parents\b/im,
  "--chmod with letters": /^[ \t]*(?:COPY|ADD)\b.*\s--chmod=[a-z+]/im,
};

/** The options of a `--mount`. */
type Mount = Readonly<Record<string, string | undefined>>;

/** Returns the id of each secret that a `RUN` mounts. */
export function secretsNamedIn(dockerfile: string): string[] {
  const secrets = (dockerfile.match(OPTIONS) ?? []).flatMap(mountsIn).filter(({ type }) => type === "secret");
  const ids = secrets.map(({ id, target = "" }) => id ?? posix.basename(target));
  return [...new Set(ids)].filter((id) => /^[\w.-]+$/.test(id));
}

/**
 * Puts the digest of what a `RUN` mounts before it. The cache of Debian 12's buildah would miss a change there.
 * `digestOf` gets a path in the context, or undefined for the files of another stage.
 */
export function withMountDigests(dockerfile: string, digestOf: (path: string | undefined) => string): string {
  return dockerfile.replace(OPTIONS, (start) => {
    const digests = mountsIn(start).filter(({ type = "bind" }) => type === "bind")
      .map(({ from, source, src }) => digestOf(from === undefined ? source ?? src ?? "." : undefined));
    return digests.length === 0 ? start : `ARG CELL_MOUNTED=${digests.join()}\n${start}`;
  });
}

/** Removes `--link`, which only speeds up Docker's cache. buildah before 1.41 refuses it, and Fly's generators write it. */
export function withoutLinks(dockerfile: string): string {
  return dockerfile.replace(OPTIONS, (start) => start.replace(/[ \t]*--link(?:=\w+)?(?![^\s\\])/, ""));
}

/**
 * Writes the names of stages in lower case, and without variables. buildah would look for another spelling in a registry.
 * Each of `args` is NAME=VALUE.
 */
export function withPlainStages(dockerfile: string, args: readonly string[]): string {
  const values = globalArguments(dockerfile, args);
  const stages = new Set<string>();
  const plain = (name: string): string => {
    const stage = expanded(name, values).toLowerCase();
    return stages.has(stage) ? stage : name;
  };
  return dockerfile.replace(FROM, (_, start: string, base: string, naming = "") => {
    const line = start + plain(base) + naming.replace(/\S+$/, (name: string) => name.toLowerCase());
    if (naming !== "") stages.add(/\S+$/.exec(line)![0]);
    return line;
  }).replace(OPTIONS, (start) => start.replace(/(?<=[-,=]from=)[\w.-]+(?![^\s,\\])/g, plain));
}

/** Puts the stage's `WORKDIR` before each relative target of a mount, as `docker init` writes them. buildah refuses those. */
export function withAbsoluteTargets(dockerfile: string): string {
  const ofStages = new Map<string, string | undefined>();
  let stage = "";
  return dockerfile.split(new RegExp(`(?=${LINE_START}(?:FROM|WORKDIR)\\s)`, "im")).map((part) => {
    const [, , base, naming = ""] = [...part.matchAll(FROM)][0] ?? [];
    if (base !== undefined) ofStages.set(stage = naming.split(/\s/).at(-1)!, ofStages.get(base));
    const named = /^[ \t]*WORKDIR[ \t]+["']?([^\s"']+)/i.exec(part)?.[1];
    const within = (path: string): string => /^[/$]/.test(path) ? path : posix.join(ofStages.get(stage) ?? "", path);
    if (named !== undefined) ofStages.set(stage, within(named));
    return part.replace(OPTIONS, (start) => start.replace(/(?<=[,=](?:target|dst|destination)=)[^\s,"'\\]+/g, within));
  }).join("");
}

/** Names what the Dockerfile has of the syntax that Debian 12's buildah lacks. */
export function newerSyntaxIn(dockerfile: string): string[] {
  return Object.entries(NEWER_SYNTAX).filter(([, pattern]) => pattern.test(dockerfile)).map(([name]) => name);
}

function mountsIn(start: string): Mount[] {
  return [...start.replace(/^[ \t]*#.*/gm, "").matchAll(/--mount=([^\s\\]+)/g)].map(([, options]) =>
    Object.fromEntries(options!.replace(/["']/g, "").split(",").map((option) => option.split("=")))
  );
}

/** The values that a `FROM` can use: the given ones, and the defaults above the first stage. */
function globalArguments(dockerfile: string, args: readonly string[]): Map<string, string> {
  const values = new Map(args.map((one) => [one.split("=")[0]!, one.slice(one.indexOf("=") + 1)]));
  const head = dockerfile.slice(0, dockerfile.search(FROM));
  for (const [, name, value] of head.matchAll(/^[ \t]*ARG[ \t]+(\w+)=["']?([^\s"']*)/gim)) {
    if (!values.has(name!)) values.set(name!, expanded(value!, values));
  }
  return values;
}

function expanded(text: string, values: ReadonlyMap<string, string>): string {
  return text.replace(
    /\$(\w+)|\$\{(\w+)(?::-([^}]*))?\}/g,
    (whole, bare, name, fallback) => values.get(bare ?? name) || (fallback ?? whole),
  );
}
