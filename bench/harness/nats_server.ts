import { join } from "node:path";
import { CellError } from "../../lib/base/mod.ts";
import { unpackDebian } from "./debian_program.ts";
import type { CaseContext } from "./case.ts";
import { PEERS_DIRECTORY } from "./npm_competitors.ts";
import type { Resources } from "./resource_cleanup.ts";

/** The version of Debian 13. Debian 12 has 2.9, which cannot sync each write. */
const MODULE = "github.com/nats-io/nats-server/v2@v2.10.27";
/** Beside the other peers, so that it is built once. */
const BUILT_FOLDER = join(PEERS_DIRECTORY, "node_modules", ".bin");

/** A nats-server. */
export interface NatsServer {
  readonly path: string;
  readonly version: string;
  /** Whether it knows `sync_interval: always`, which came with 2.10. */
  readonly canSync: boolean;
}

/** The path of this machine's nats-server, or else of Debian's. Throws UNAVAILABLE. */
export function findAnyNatsServer({ resources }: CaseContext): string {
  return installedServer() ?? debianServer(resources);
}

/**
 * The first nats-server that can sync each write: this machine's, Debian's, or one built with Go. Without Go it may be one that
 * cannot. Throws UNAVAILABLE where there is none at all.
 */
export function findNatsServer({ resources, progress }: CaseContext): NatsServer {
  const installed = installedServer();
  const hasGo = Bun.which("go") !== null;
  const path = installed ?? (hasGo && Bun.which("apt-get") === null ? undefined : debianServer(resources));
  const found = path === undefined ? undefined : serverAt(path);
  if (found !== undefined && (found.canSync || !hasGo)) return found;
  progress(`building ${MODULE} with Go (once): no nats-server here can sync each write`);
  const built = Bun.spawnSync(["go", "install", MODULE], { env: { ...process.env, GOBIN: BUILT_FOLDER } });
  if (built.success) return serverAt(join(BUILT_FOLDER, "nats-server"));
  const why = `"go install ${MODULE}" failed: ${built.stderr.toString().trim()}`;
  if (found === undefined) throw new CellError("UNAVAILABLE", `nats-server cannot be had: ${why}`);
  progress(why);
  return found;
}

function installedServer(): string | null {
  return Bun.which("nats-server", { PATH: `${BUILT_FOLDER}:${process.env["PATH"]}` });
}

function debianServer(resources: Resources): string {
  return unpackDebian(resources, "nats-server", "usr/sbin/nats-server");
}

function serverAt(path: string): NatsServer {
  const version = /\d+\.\d+\.\d+/.exec(Bun.spawnSync([path, "--version"]).stdout.toString())?.[0] ?? "0.0.0";
  return { path, version, canSync: Bun.semver.satisfies(version, ">=2.10.0") };
}
