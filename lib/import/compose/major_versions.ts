/** Pins the databases of a Compose file, because their next major version converts the files for good, or refuses them. */
import { CellError, tolerating } from "../../base/mod.ts";
import { DOCKER_HUB, parseImageReference } from "../../image/format/mod.ts";
import { readDockerfile } from "./dockerfile.ts";

/** The versions of an official image of Docker Hub, by the tags that move on to later major versions. */
interface Versions {
  readonly latest: string;
  readonly lts?: string;
  /** Matches the tags of variants, which also exist with a version before them. */
  readonly variants?: RegExp;
}

const DEBIAN_OR_ALPINE = /^(?:alpine(?:3\.\d+)?|bookworm|trixie)$/;
const VERSIONS: ReadonlyMap<string, Versions> = new Map(Object.entries<Versions>({
  postgres: { latest: "18", variants: DEBIAN_OR_ALPINE },
  mysql: { latest: "9", lts: "8.4", variants: /^oracle(?:linux9)?$/ },
  mariadb: { latest: "12", lts: "11.8", variants: /^(?:noble|ubi)$/ },
  mongo: { latest: "8", variants: /^noble$/ },
  redis: { latest: "8", variants: DEBIAN_OR_ALPINE },
  influxdb: { latest: "2", variants: /^alpine$/ },
  couchdb: { latest: "3" },
  cassandra: { latest: "5" },
  neo4j: { latest: "2025", variants: /^(?:community|enterprise)$/ },
  clickhouse: { latest: "25.8", lts: "25.8" },
  arangodb: { latest: "3.12" },
  rethinkdb: { latest: "2" },
  solr: { latest: "9", variants: /^slim$/ },
  rabbitmq: { latest: "4", variants: /^(?:management|alpine|management-alpine)$/ },
}));
/** From version 18 on, PostgreSQL's image refuses to start with a volume at this path. */
const OLD_POSTGRES = { volume: "/var/lib/postgresql/data", version: "17" };

/**
 * Returns a valid name of an image with a major version in its tag. Undefined if it is no official database, or names a
 * version already. `volumes` are the paths of its volumes.
 */
export function withMajorVersion(image: string, volumes: readonly string[]): string | undefined {
  const reference = parseImageReference(image);
  if (reference.kind !== "registry" || reference.registry !== DOCKER_HUB || reference.digest) return undefined;
  const { repository, tag = "" } = reference;
  const name = /^library\/(.*)/.exec(repository)?.[1] ?? "";
  const versions = VERSIONS.get(name);
  if (versions === undefined) return undefined;
  const latest = name === "postgres" && volumes.includes(OLD_POSTGRES.volume) ? OLD_POSTGRES.version : versions.latest;
  const ofVariant = versions.variants?.test(tag) ? `${latest}-${tag}` : undefined;
  const pinned = tag === "latest" ? latest : tag === "lts" ? versions.lts : ofVariant;
  return pinned && `${image.replace(/:[^:/]*$/, "")}:${pinned}`;
}

/** Throws INVALID_ARGUMENT if a Dockerfile starts from such a database. A build without its cache would follow the tag. */
export function assertMajorVersion(dockerfile: string, stage: string | undefined, volumes: readonly string[]): void {
  const { base } = readDockerfile(dockerfile, stage);
  const pinned = tolerating(CellError, () => withMajorVersion(base, volumes));
  if (pinned === undefined) return;
  throw new CellError(
    "INVALID_ARGUMENT",
    `FROM ${base} moves on to later major versions, which may convert its files for good. Write FROM ${pinned}, ` +
      "or the version that has written them",
  );
}
