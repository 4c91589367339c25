import type { CellError } from "../../base/mod.ts";
import { isDigest } from "./digest.ts";
import { invalidImage, quoted } from "./fields.ts";

/** The registry of a name without a host. */
export const DOCKER_HUB = "docker.io";

const DOCKER_HUB_ALIASES = ["index.docker.io", "registry-1.docker.io", "registry.hub.docker.com"];
const HOST = /^(?:[a-z0-9][a-z0-9.-]*|\[[0-9a-f:]+\])(?::\d+)?$/;
const PATH_COMPONENT = /^[a-z0-9]+(?:(?:\.|__?|-+)[a-z0-9]+)*$/;
const TAG = /^\w[\w.-]{0,127}$/;
const NAME_LENGTH_MAX = 255;

/** An image in a registry. It has a tag or a digest; with both, the digest decides. */
export interface RegistryReference {
  readonly kind: "registry";
  /** The host, and perhaps a port. */
  readonly registry: string;
  readonly repository: string;
  readonly tag?: string;
  readonly digest?: string;
}

/** An image in an OCI folder, or in an archive of `docker save`. */
export interface LocalReference {
  readonly kind: "oci" | "docker-archive";
  readonly path: string;
  /** Chooses among several images. */
  readonly tag?: string;
}

/** An image that a deploy builds from a Dockerfile. */
export interface DockerfileReference {
  readonly kind: "dockerfile";
  readonly path: string;
  /** The stage to build. @default the last */
  readonly tag?: string;
}

/** The parsed name of an image. */
export type ImageReference = RegistryReference | LocalReference | DockerfileReference;

/** Whether a reference, which may be malformed, names a Dockerfile. */
export function namesDockerfile(text: string): boolean {
  return text.startsWith("dockerfile:");
}

/**
 * Parses `[HOST/]NAME[:TAG][@DIGEST]` as Docker does, and `oci:PATH[:TAG]` and `docker-archive:PATH[:TAG]` as skopeo does.
 * `dockerfile:PATH[:STAGE]` is Cell's own. Throws INVALID_ARGUMENT.
 */
export function parseImageReference(text: string): ImageReference {
  const kind = (["oci", "docker-archive", "dockerfile"] as const).find((prefix) => text.startsWith(`${prefix}:`));
  if (kind === undefined) return parseRegistryReference(text.replace(/^docker:\/\//, ""));
  const [path = "", ...tag] = text.slice(kind.length + 1).split(":");
  if (path === "" || path.includes("\0")) throw malformed(text, `a path after "${kind}:"`);
  return { kind, path, ...tag.length > 0 && { tag: tag.join(":") } };
}

function parseRegistryReference(text: string): RegistryReference {
  // This message leaves the text out, because it may contain a password.
  if (/^[^@]*@.*\//s.test(text)) throw invalidImage("the name of an image cannot contain a login");
  if (text.includes("://")) throw malformed(text, "a name without a scheme, such as ghcr.io/owner/app:1.2");
  const [, name = "", tag, digest] = /^([^@]*?)(?::([^:/@]*))?(?:@(.*))?$/s.exec(text) ?? [];
  const components = name.split("/");
  const hasHost = components.length > 1 && /[.:]|^localhost$/.test(components[0]!);
  const host = hasHost ? components.shift()!.toLowerCase() : DOCKER_HUB;
  const isHost = HOST.test(host) && URL.canParse(`https://${host}`);
  if (!isHost || name.length > NAME_LENGTH_MAX || !components.every((one) => PATH_COMPONENT.test(one))) {
    throw malformed(
      text,
      "a name in lower case such as ghcr.io/owner/app:1.2, dockerfile:Dockerfile, oci:./folder or docker-archive:./app.tar",
    );
  }
  if (tag !== undefined && !TAG.test(tag)) throw malformed(text, 'a tag of letters, digits, "_", "." and "-"');
  if (digest !== undefined && !isDigest(digest)) throw malformed(text, '"sha256:" and 64 hexadecimal digits after "@"');
  const registry = DOCKER_HUB_ALIASES.includes(host) ? DOCKER_HUB : host;
  if (registry === DOCKER_HUB && components.length === 1) components.unshift("library");
  const version = digest === undefined ? { tag: tag ?? "latest" } : { digest, ...tag !== undefined && { tag } };
  return { kind: "registry", registry, repository: components.join("/"), ...version };
}

function malformed(text: string, expected: string): CellError {
  return invalidImage(`${quoted(text)} does not name an image: expected ${expected}`);
}
