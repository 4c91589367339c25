import { posix } from "node:path";
import { hostMountsIn, PORT_MAX } from "../../base/mod.ts";
import {
  BOOLEAN,
  cellKey,
  isTable,
  listOf,
  parseValue,
  refined,
  text,
  type TomlTable,
  type ValueType,
  wholeNumber,
} from "../../host/toml/mod.ts";
import { namesDockerfile } from "../../image/format/mod.ts";
import { EXPOSED_PORTS_MAX, type SidecarImage } from "../../service/proxy_protocol/mod.ts";
import { readEntries, SERVICE_NAME } from "./cell_value_types.ts";
import { COMMAND } from "./program_value_types.ts";
import { DEVICES, parseMountSource } from "./host_paths.ts";

/** The maximum number of volumes, and of mounts. Each slows every start. */
const MOUNTS_MAX = 64;
const PATH_LENGTH_MAX = 255;
const SIDECARS_MAX = 16;

/** Matches the path of a container daemon's socket. */
export const DOCKER_SOCKET: RegExp = /\b(?:docker|podman|containerd)\.sock\b/;
/** The refusal of a path that matches `DOCKER_SOCKET`. */
export const NO_DOCKER_SOCKET: string = "the Docker socket is not supported: Cell runs images without a daemon";

/** An absolute path in an image, in its shortest form. */
const IMAGE_PATH: ValueType<string> = refined(text('an absolute path in the image such as "/data"'), (path) => {
  if (DOCKER_SOCKET.test(path)) throw new RangeError(NO_DOCKER_SOCKET);
  if (path.includes(":/")) {
    throw new RangeError(
      `expected only the path in the image, found ${JSON.stringify(path)}. A volume lies in the data folder. ` +
        'For files of this folder, write mounts = { "/etc/app.conf" = "app.conf" }',
    );
  }
  const isPlain = /^\/\P{Cc}*$/u.test(path) && path.length <= PATH_LENGTH_MAX && !path.split("/").includes("..");
  return isPlain ? posix.resolve(path) : undefined;
});

const MOUNT_TARGET: ValueType<string> = refined(IMAGE_PATH, (path) => {
  if (/^\/(?:$|(?:proc|sys|dev)(?:\/|$))/.test(path)) throw new RangeError(`nothing can be mounted at ${path}`);
  return path;
});

const VOLUMES: ValueType<string[]> = refined(
  listOf({ ...MOUNT_TARGET, expected: `a list of at most ${MOUNTS_MAX} absolute paths such as ["/data"]` }, MOUNTS_MAX),
  (paths) => [...new Set(paths)].sort(),
);

const MOUNTS: ValueType<Record<string, string>> = {
  expected: `a table of at most ${MOUNTS_MAX} paths such as { "/etc/app.conf" = "app.conf" }`,
  read(value) {
    if (DOCKER_SOCKET.test(JSON.stringify(value))) throw new RangeError(NO_DOCKER_SOCKET);
    if (!isTable(value) || Object.keys(value).length > MOUNTS_MAX) return undefined;
    const targets = new Set<string>();
    return readEntries(value, (written, source) => {
      const target = parseValue(MOUNT_TARGET, written);
      if (targets.has(target)) throw new RangeError(`${target} is named twice`);
      targets.add(target);
      return [target, parseMountSource(source)];
    });
  },
};

const ENTRYPOINT: ValueType<string[]> = {
  expected: 'a list of words in quotes such as ["/bin/sh", "-c"], or [] for none',
  read: (value) => String(value) === "" ? [] : COMMAND.read(value),
};

const USER: ValueType<string> = {
  expected: 'a user, or a user and a group, such as "root" or "1000:1000"',
  read: (value) =>
    typeof value === "string" || Number.isInteger(value)
      ? /^\w[\w.-]{0,31}(?::\w[\w.-]{0,31})?$/.exec(String(value))?.[0]
      : undefined,
};

const EXPOSED_PORTS: ValueType<number[]> = refined(
  listOf(
    { ...wholeNumber(1, PORT_MAX), expected: `a list of at most ${EXPOSED_PORTS_MAX} ports such as [9000]` },
    EXPOSED_PORTS_MAX,
  ),
  (ports) => [...new Set(ports)],
);

const IMAGE = text('an image in quotes such as "nginx:1.27"');

const BUILD_ARGUMENTS: ValueType<string[]> = listOf(
  refined(
    text('a list of arguments such as ["VERSION=2", "TOKEN"]'),
    (one) => /^[^=\s\0]+(?:=[^\0]*)?$/.exec(one)?.[0],
  ),
);

/** The keys of a sidecar with an image. They mean what they mean below `[cell]`. */
const SIDECAR_KEYS: Record<keyof SidecarImage, ValueType<unknown>> = {
  image: IMAGE,
  command: COMMAND,
  entrypoint: ENTRYPOINT,
  user: USER,
  workdir: IMAGE_PATH,
};

const SIDECARS: ValueType<Record<string, string[] | SidecarImage>> = {
  expected: `a table of at most ${SIDECARS_MAX} commands such as { jobs = ["bin/jobs"] }`,
  read(value) {
    if (!isTable(value) || Object.keys(value).length > SIDECARS_MAX) return undefined;
    return readEntries(value, (name, one) => [
      parseValue(SERVICE_NAME, name),
      isTable(one) ? parseSidecarImage(one) : parseValue(COMMAND, one),
    ]);
  },
};

function parseSidecarImage(table: TomlTable): SidecarImage {
  const fields = Object.entries(table).map(([key, value]) => {
    if (Object.hasOwn(SIDECAR_KEYS, key)) return [key, parseValue(SIDECAR_KEYS[key as keyof SidecarImage], value)];
    throw new RangeError(`a sidecar has no key ${key}. Expected ${Object.keys(SIDECAR_KEYS).join(", ")}`);
  });
  if (namesDockerfile(String(table["image"]))) {
    throw new RangeError("a sidecar's image cannot be a Dockerfile. Give it a command of the service's own image");
  }
  if ("image" in table) return Object.fromEntries(fields);
  throw new RangeError('expected a command such as ["bin/jobs"], or an image such as { image = "nginx:1.27" }');
}

const PORT_NOTES = {
  unset:
    "the image's only exposed port, else `$PORT`. With `port_variables = false`, [the one that listens](../services/containers.md#the-port)",
  doc: "The port at which an image listens.",
};

/** The keys of `cell.toml` that only a service with an image has. */
export const IMAGE_KEYS = {
  reference: cellKey("cell.image", (image) => namesDockerfile(image) ? "0.5.0" : "0.3.0", IMAGE, {
    doc: "The [container image](../services/images.md): a name in a registry, `dockerfile:FILE`, `oci:FOLDER` or " +
      "`docker-archive:FILE`.",
  }),
  buildContext: cellKey("cell.build_context", "0.5.0", text('a folder in quotes such as "."'), {
    unset: "the Dockerfile's folder",
    doc: "The folder whose files the [Dockerfile](../services/dockerfiles.md) can copy.",
  }),
  buildArgs: cellKey("cell.build_args", "0.5.0", BUILD_ARGUMENTS, {
    doc: "The Dockerfile's arguments. A name without a value takes it from the shell that deploys.",
  }),
  entrypoint: cellKey("cell.entrypoint", "0.3.0", ENTRYPOINT, {
    unset: "the image's",
    doc: "Replaces the image's Entrypoint, and drops its Cmd.",
  }),
  user: cellKey("cell.user", "0.3.0", USER, {
    unset: "the image's, else 1000",
    doc: "The user as whom the image's program runs.",
  }),
  workdir: cellKey("cell.workdir", "0.3.0", IMAGE_PATH, {
    unset: "the image's",
    doc: "The working directory in the image.",
  }),
  volumes: cellKey("cell.volumes", "0.3.0", VOLUMES, {
    unset: "the image's",
    doc: "Folders to keep in the data folder, besides the image's volumes. `[]` keeps none, not even the image's. " +
      "Other changes of files last until a release changes the service.",
  }),
  mounts: cellKey("cell.mounts", (mounts) => hostMountsIn(mounts).length > 0 ? "0.4.0" : "0.3.0", MOUNTS, {
    doc: "Files and folders that a deploy packs, by their path in the image. They are read-only there. " +
      "`{host:PATH}` is a [folder of the machine](../services/images.md#folders-and-devices-of-the-machine).",
  }),
  devices: cellKey("cell.devices", "0.4.0", DEVICES, {
    doc:
      "The [devices of the machine](../services/images.md#folders-and-devices-of-the-machine) that the image may use.",
  }),
  hasPortVariables: cellKey("cell.port_variables", { false: "0.4.0" }, BOOLEAN, {
    unset: "`true`",
    doc: "Whether an image gets `HOST`, `PORT` and the variables of `uses`. Docker sets none of them.",
  }),
  sidecars: cellKey("cell.sidecars", (all) => Object.values(all).every(Array.isArray) ? "0.3.0" : "0.4.0", SIDECARS, {
    doc:
      "Further commands or images that [share each instance's volumes](../services/containers.md#sidecars), by name.",
  }),
  expose: cellKey("cell.expose", "0.3.0", EXPOSED_PORTS, {
    doc: "Further TCP ports of the image that other images reach through `uses`. They are not public.",
  }),
  after: cellKey(
    "cell.after",
    "0.3.0",
    listOf({ ...SERVICE_NAME, expected: 'a list of services such as ["migrate"]' }),
    {
      doc: "The services that an application's deploy finishes before it deploys this image, besides those of `uses`.",
    },
  ),
  httpPort: cellKey("cell.http.port", "0.3.0", wholeNumber(1, 65535), PORT_NOTES),
  tcpPort: cellKey("cell.tcp.port", "0.3.0", wholeNumber(1, 65535), PORT_NOTES),
};
