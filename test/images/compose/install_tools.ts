/**
 * Installs Traefik and podman-compose. Debian 12's podman-compose fails on aliases and on health checks.
 *
 * @takes 30 seconds
 */
import { join } from "node:path";
import { installPythonPackages, installTool, run } from "../../harness/install_tool.ts";
import { COMPOSE_FOLDER, TRAEFIK_FOLDER } from "./projects.ts";

const TRAEFIK = "traefik=3.6.12";

await installPythonPackages(COMPOSE_FOLDER, join(import.meta.dir, "requirements.txt"));
await installTool(TRAEFIK_FOLDER, "micromamba", [TRAEFIK], async (folder) => {
  await run(
    ["micromamba", "create", "-y", "--no-deps", "-p", join(folder, "env"), "-c", "conda-forge", TRAEFIK],
    folder,
  );
});
