import { join } from "node:path";
import { CellError, nameList } from "../../base/mod.ts";
import { type Image, isDigest, platformOf } from "../format/mod.ts";
import { holdStore, readBlob } from "../store/mod.ts";
import { lastImage, recordBuild, workFolder } from "./build_cache.ts";
import { runInSandbox, type SandboxOptions, WORK } from "./build_sandbox.ts";
import { newerSyntaxIn, withAbsoluteTargets, withoutLinks, withPlainStages } from "./dockerfile_text.ts";
import { storedLayers, takeImage } from "./take_image.ts";

/** A newer buildah refuses to work without netavark, although it never runs that in the sandbox's network. */
const PREAMBLE = `export HOME=/run/home XDG_RUNTIME_DIR=/run TMPDIR=${WORK}/tmp REGISTRY_AUTH_FILE=/run/login.json
export CONTAINERS_HELPER_BINARY_DIR=/run; ln -s /bin/false /run/netavark
buildah() { command buildah --root ${WORK}/storage --runroot /run/storage --storage-driver overlay "$@"; }
rm -rf context out
mkdir -p tmp`;
/** Its arguments are options of `buildah build`. "host" is the sandbox's network. */
const BUILD = `${PREAMBLE}
mkdir -p context out/blobs/sha256
tar --extract --ignore-zeros --same-permissions --warning=no-timestamp --directory context
buildah build --layers --format docker --force-rm --isolation rootless --runtime crun --network host --cap-drop NET_RAW \\
  --ulimit "nofile=$(ulimit -Hn):$(ulimit -Hn)" --ignorefile /run/ignore --file /run/Dockerfile --tag built "$@" context
while read -r digest; do echo >"out/blobs/sha256/\${digest#*:}"; done </run/stored-layers
buildah push --quiet --compression-format zstd built oci:out
buildah inspect --type image --format '{{printf "%s" .Config}}' built >out/config.json`;
/** Its arguments are the ids of the layers to keep. Without any, it keeps all. */
const TIDY = `${PREAMBLE}
buildah rm --all
find tmp -mindepth 1 -maxdepth 1 ! -name 'buildah-cache*' -exec rm -rf {} +
[ $# = 0 ] || for id in $(buildah images --quiet --filter dangling=true); do
  case " $* " in *" $(echo "$id" | cut -c -11) "*) ;; *) buildah rmi "$id";; esac
done`;
/** buildah prints the id of each step's layer, whether it is new or cached. */
const LAYER_LINE = /^--> (?:Using cache )?([0-9a-f]{11})[0-9a-f]*$/;
/** Docker takes a name without a registry from Docker Hub. The machine's mirrors in /etc/containers still apply. */
const SHORT_NAMES = 'unqualified-search-registries = ["docker.io"]\nshort-name-mode = "permissive"\n';

/** What buildah is to build. */
export interface BuildahOrder {
  readonly service: string;
  /** The text of the Dockerfile. */
  readonly dockerfile: string;
  /** The digests of the context's pieces, which the store has. */
  readonly context: readonly string[];
  readonly stage?: string | undefined;
  /** Each is NAME=VALUE. */
  readonly args: readonly string[];
  /** Whether to ask the registry for base images that the cache has. */
  readonly pulls: boolean;
  /** The values of the secrets, by their ids. */
  readonly secrets: ReadonlyMap<string, string>;
  /** `credentials` is USER:PASSWORD. */
  readonly login: { readonly registry: string; readonly credentials: string } | undefined;
}

/** Builds an image into the store. `layers` are for `tidyCache`. Throws FAILED_PRECONDITION if the build fails. */
export async function buildWithBuildah(
  { service, dockerfile, context, stage, args, pulls, secrets, login }: BuildahOrder,
  options: SandboxOptions,
): Promise<{ image: Image; layers: string[] }> {
  using _store = await holdStore(options.signal);
  const stored = storedLayers(lastImage(service));
  const auths = login === undefined
    ? {}
    : { [login.registry]: { auth: Buffer.from(login.credentials).toString("base64") } };
  const architecture = platformOf().split("/")[1];
  const ofPlatform = ["TARGET", "BUILD"].flatMap((side) => [`${side}OS=linux`, `${side}ARCH=${architecture}`]);
  const files = {
    "/run/Dockerfile": withAbsoluteTargets(withPlainStages(withoutLinks(dockerfile), [...ofPlatform, ...args])),
    // The sender has applied the rules, and may have taken them from another file.
    "/run/ignore": "",
    "/run/login.json": JSON.stringify({ auths }),
    "/run/home/.config/containers/registries.conf.d/cell.conf": SHORT_NAMES,
    "/run/stored-layers": [...stored.keys()].filter(isDigest).map((digest) => `${digest}\n`).join(""),
    ...Object.fromEntries([...secrets.values()].map((value, index) => [`/run/secret-${index}`, value])),
  };
  const words = [
    `--pull=${pulls ? "always" : "missing"}`,
    ...stage === undefined ? [] : [`--target=${stage.toLowerCase()}`],
    ...args.map((one) => `--build-arg=${one}`),
    ...[...secrets.keys()].map((id, index) => `--secret=id=${id},src=/run/secret-${index}`),
  ];
  const layers: string[] = [];
  const script = { text: BUILD, args: words, files, input: readAll(context), hasNetwork: true };
  const exitCode = await runInSandbox(workFolder(service), script, {
    ...options,
    onLine(line) {
      const [, layer] = LAYER_LINE.exec(line) ?? [];
      if (layer !== undefined) layers.push(layer);
      return options.onLine(line);
    },
  });
  if (exitCode !== 0) {
    const newer = newerSyntaxIn(dockerfile);
    const advice = "Correct the cause that it has printed, and repeat this command" +
      (newer.length > 0 ? `. The node's buildah may be too old for ${nameList(newer)}` : "");
    throw new CellError("FAILED_PRECONDITION", `buildah ended with exit code ${exitCode}. ${advice}`);
  }
  const image = await takeImage(join(workFolder(service), "out"), stored);
  recordBuild(service, image.digest, context);
  return { image, layers };
}

/** Removes what a build has left, and the cached layers besides `layers`. After a failure, pass none to keep all. */
export async function tidyCache(service: string, layers: readonly string[], signal: AbortSignal): Promise<void> {
  let said = "";
  const script = { text: TIDY, args: layers, files: { "/run/login.json": "{}" } };
  if (await runInSandbox(workFolder(service), script, { signal, onLine: (line) => void (said = line) }) === 0) return;
  throw new CellError("FAILED_PRECONDITION", said);
}

async function* readAll(digests: readonly string[]): AsyncGenerator<Uint8Array> {
  for (const digest of digests) yield* readBlob(digest);
}
