import { MARIADB, POSTGRES, REDIS } from "../../package/databases/mod.ts";
import { type Setting, setting, STAY_UP } from "../proposal/mod.ts";

/** A well-known server that other services connect to. */
export interface Server {
  /** Matches the name of its image, without the tag. */
  readonly image: RegExp;
  readonly port: number;
  /** Whether the tests of `open_files` cover it; undefined if it does not need that key. */
  readonly openFiles?: "tested" | "tested with fsync" | "tested with journal" | "untested";
  /** The volume that its image declares. Without copies of it, the application would wait for a lost node. */
  readonly volume?: string;
  /** The word that is its user and its password, unless these variables are set. */
  readonly defaultLogin?: { readonly word: string; readonly variables: readonly string[] };
  /** Whether it only collects mail, and by default checks no password. */
  readonly isMailCatcher?: true;
}

/** The port of PostgreSQL and of the servers that extend it. */
export const POSTGRES_PORT: number = POSTGRES.port;

const SERVERS: readonly Server[] = [
  { image: POSTGRES.images, port: POSTGRES.port, openFiles: "tested" },
  { image: MARIADB.images, port: MARIADB.port, openFiles: "tested" },
  { image: /percona(?:-server)?$/, port: 3306, openFiles: "untested" },
  { image: REDIS.images, port: REDIS.port, openFiles: "tested with fsync", volume: REDIS.volume },
  { image: /(?:keydb|dragonfly|redismod)$/, port: 6379, openFiles: "untested", volume: "/data" },
  { image: /mongo(?:db(?:-community-server)?)?$/, port: 27017, openFiles: "tested with journal" },
  { image: /(?:mssql\/server|azure-sql-edge)$/, port: 1433, openFiles: "untested" },
  { image: /clickhouse(?:-server)?$/, port: 8123, openFiles: "untested" },
  { image: /(?:elastic|open)search$/, port: 9200, openFiles: "untested" },
  { image: /couchdb$/, port: 5984, openFiles: "untested" },
  { image: /influxdb$/, port: 8086, openFiles: "untested" },
  { image: /(?:cassandra|scylla)$/, port: 9042, openFiles: "untested" },
  { image: /neo4j$/, port: 7687, openFiles: "untested" },
  { image: /etcd$/, port: 2379, openFiles: "tested" },
  { image: /meilisearch$/, port: 7700, openFiles: "untested" },
  { image: /typesense$/, port: 8108, openFiles: "untested" },
  { image: /qdrant$/, port: 6333, openFiles: "untested" },
  {
    image: /rabbitmq$/,
    port: 5672,
    openFiles: "untested",
    defaultLogin: { word: "guest", variables: ["RABBITMQ_DEFAULT_USER", "RABBITMQ_DEFAULT_PASS"] },
  },
  { image: /kafka$/, port: 9092, openFiles: "untested" },
  { image: /zookeeper$/, port: 2181, openFiles: "untested" },
  { image: /nats$/, port: 4222, openFiles: "untested" },
  { image: /memcached$/, port: 11211 },
  {
    image: /minio$/,
    port: 9000,
    defaultLogin: { word: "minioadmin", variables: ["MINIO_ROOT_USER", "MINIO_ROOT_PASSWORD"] },
  },
  { image: /(?:mailpit|mailhog|maildev)$/, port: 1025, isMailCatcher: true },
];

/** The usual ports of other protocols than plain HTTP. */
const OTHER_PROTOCOLS: ReadonlySet<number> = new Set([
  ...[21, 22, 25, 53, 110, 143, 389, 443, 465, 587, 636, 993, 995, 1025, 1433, 1883, 2181, 2222, 3306, 4222, 4317],
  ...[5432, 5672, 6379, 7687, 7777, 8443, 8883, 9042, 9092, 9229, 9443, 11211, 25565, 27017, 50051],
  ...[554, 1194, 1935, 3389, 3478, 4190, 5060, 5222, 5900, 6543, 6881, 8554, 22000, 50000, 51413],
]);

/** The server that an image contains, judging by its name. */
export function serverOf(image: string): Server | undefined {
  const name = image.replace(/(?::[^/@]*)?(?:@.*)?$/, "");
  // An application may have its database in its name, as in `wiki-postgres`.
  return SERVERS.find((server) => new RegExp(`(?:^|/|/cp-)${server.image.source}`).test(name));
}

/** The table `[cell.data]` for an image with volumes. */
export function dataSettings(server: Server | undefined): Setting[] {
  return [
    { table: "cell.data", comment: "Other nodes keep copies of the volumes." },
    ...setting("cell.data", "open_files", server?.openFiles && true, "A database server changes its files in place."),
    STAY_UP,
  ];
}

/** The line that keeps Cell's own variables from an image. */
export const NO_PORT_VARIABLES: Setting = {
  table: "cell",
  key: "port_variables",
  value: false,
  comment: "As under Docker, the image gets no HOST and PORT.",
};

/** The settings for an image's port. An image with a known port needs no `PORT`, and may give that name another meaning. */
export function portSettings(table: string, port: number | undefined): Setting[] {
  return port === undefined ? [] : [NO_PORT_VARIABLES, { table, key: "port", value: port }];
}

/** Whether a program at this port probably speaks plain HTTP. */
export function isHttpPort(port: number | undefined): boolean {
  return port === undefined || !OTHER_PROTOCOLS.has(port);
}
