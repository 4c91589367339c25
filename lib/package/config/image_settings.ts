import { type KeyReader, valuesOrDefaults, type WrittenSettings } from "../../host/toml/mod.ts";
import { namesDockerfile } from "../../image/format/mod.ts";
import type { ImageSettings } from "../../service/proxy_protocol/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";
import { DOCKER_SOCKET, IMAGE_KEYS, NO_DOCKER_SOCKET } from "./image_keys.ts";

/** The refusal of a setting that would give an image the machine's network. */
export const NO_HOST_NETWORK: string =
  "The host's network is not supported for images. Write port below [cell.http] or [cell.tcp], and other services in uses.";

/** The keys below `[cell]` that an image cannot have, with the reasons. */
const CONTRADICTIONS: { readonly [key: string]: string } = {
  entry: "a service has an image or an entry, and this one has both",
  external: "an image has no npm packages to bundle",
  writable: "an image keeps its data in volumes",
};

/** Returns the image's settings, or undefined if the service has no image. */
export function imageSettings(settings: WrittenSettings | undefined): ImageSettings | undefined {
  const { reference, volumes = [], mounts = {}, httpPort, tcpPort, ...rest } = valuesOrDefaults(IMAGE_KEYS, settings);
  const port = httpPort ?? tcpPort;
  return reference === undefined ? undefined : { reference, ...rest, volumes, mounts, ...port && { port } };
}

/** Returns the image's settings as written in a `cell.toml`. Throws for keys that need an image, or contradict one. */
export function writtenImageSettings(reader: KeyReader): WrittenSettings {
  const settings = reader.written(IMAGE_KEYS);
  const image = imageSettings(settings);
  const [stray] = Object.keys(settings);
  if (image !== undefined) assertSupported(reader, image);
  else if (stray !== undefined) throw reader.refused(stray.split("."), strayText(stray));
  return settings;
}

function strayText(path: string): string {
  if (!path.endsWith(".port")) return "it means nothing without image";
  const advice = path === IMAGE_KEYS.tcpPort.path ? ", and its [cell.tcp] is a table without keys" : "";
  return `only an image has a fixed port. Another program listens at $PORT${advice}`;
}

function assertSupported(reader: KeyReader, { reference, volumes, mounts }: ImageSettings): void {
  const ofBuild = ["build_context", "build_args"].find((name) => reader.table("cell")![name] !== undefined);
  if (ofBuild !== undefined && !namesDockerfile(reference)) {
    throw reader.refused(["cell", ofBuild], 'it needs a Dockerfile: image = "dockerfile:Dockerfile"');
  }
  for (const [name, why] of Object.entries(CONTRADICTIONS)) {
    if (reader.table("cell")![name] !== undefined) throw reader.refused(["cell", name], why);
  }
  const withData = ["command", "before_release", "sidecars"].find((name) =>
    JSON.stringify(reader.table("cell")![name])?.includes("{data}")
  );
  if (withData !== undefined) {
    throw reader.refused(["cell", withData], "an image has no {data}. Write the path of a volume");
  }
  const both = volumes.find((path) => path in mounts);
  if (both !== undefined) throw reader.refused(["cell", "volumes"], `${both} is in mounts too. Remove one of them`);
  if (/^\s*host\s*$/i.test(String(reader.table("cell", "capsid")?.["network"]))) {
    throw reader.refused(["cell", "capsid", "network"], NO_HOST_NETWORK);
  }
  const capsid = reader.read(CELL_KEYS.capsid);
  if (capsid.sandbox === "off" || capsid.sandbox === "landlock") {
    throw reader.refused(["cell", "capsid", "sandbox"], "an image always runs under bubblewrap, without privileges");
  }
  for (const name of ["read", "write"] as const) {
    if (capsid[name].length === 0) continue;
    const why = DOCKER_SOCKET.test(capsid[name].join())
      ? NO_DOCKER_SOCKET
      : 'an image sees no path of the machine. Give it volumes, or mounts = { "/library" = "{host:/mnt/photos}" }';
    throw reader.refused(["cell", "capsid", name], why);
  }
}
