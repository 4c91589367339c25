import { readFileSync, realpathSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { CellError, MIB } from "../../base/mod.ts";
import { assertOwnBuild } from "../../host/file_trust/mod.ts";
import { contentDigest, withMountDigests } from "../../image/build/mod.ts";
import { type DockerfileReference, parseImageReference } from "../../image/format/mod.ts";
import { configFile, programSettings, type ServiceIdentity, sourceFolder } from "../../package/mod.ts";

const DOCKERFILE_BYTES_MAX = 1 * MIB;

/** The inputs of a Dockerfile's build. Services with equal inputs share one. */
export interface DockerfileBuild {
  /** The real paths of the Dockerfile and its context. */
  readonly file: string;
  readonly context: string;
  readonly text: string;
  readonly stage: string | undefined;
  /** Each is NAME=VALUE. */
  readonly args: string[];
}

/**
 * Reads the build of a service whose image is a Dockerfile. Throws INVALID_ARGUMENT if it names no such file or folder,
 * and FAILED_PRECONDITION if the service is another user's.
 */
export function readDockerfileBuild(source: ServiceIdentity): DockerfileBuild {
  const { reference, buildContext, buildArgs = [] } = programSettings(source.config).image!;
  const { path, tag: stage } = parseImageReference(reference) as DockerfileReference;
  const [file, context] = [path, buildContext ?? dirname(path)].map((one) => resolve(sourceFolder(source), one)) as [
    string,
    string,
  ];
  const refused = (why: string): CellError => new CellError("INVALID_ARGUMENT", `building ${source.name}: ${why}`);
  const stats = statSync(file, { throwIfNoEntry: false });
  if (!stats?.isFile()) throw refused(`${file} is no file. Expected an image such as "dockerfile:Dockerfile"`);
  if (stats.size > DOCKERFILE_BYTES_MAX) throw refused(`${file} has more than 1 MiB`);
  if (!statSync(context, { throwIfNoEntry: false })?.isDirectory()) {
    throw refused(`its build_context ${context} is no folder`);
  }
  // Another user's settings could send this user's home and variables into a build.
  assertOwnBuild([configFile(source.folder), source.folder, file], "its Dockerfile is not built");
  // As under Docker, a name that the shell lacks leaves the Dockerfile's default.
  const args = buildArgs.flatMap((one) =>
    one.includes("=") ? one : one in process.env ? `${one}=${process.env[one]}` : []
  );
  const text = new TextDecoder().decode(readFileSync(file));
  return { file: realpathSync(file), context: realpathSync(context), text, stage, args };
}

/** The text for buildah. Another stage's files follow from the whole context, the Dockerfile and the arguments. */
export function textWithDigests({ file, context, text, args }: DockerfileBuild): string {
  const digests = new Map<string, string>();
  return withMountDigests(text, (path) => {
    const files = digests.getOrInsertComputed(path ?? ".", (source) => contentDigest(context, file, source));
    return Bun.hash(JSON.stringify([files, path ?? [text, args]])).toString(16);
  });
}
