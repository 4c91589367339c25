import { CAPSID_DEFAULTS } from "../../lib/host/sandbox/mod.ts";
import {
  CELL_KEYS,
  dataSettings,
  programSettings,
  type ServiceConfig,
  withDefaultSandbox,
} from "../../lib/package/mod.ts";

const DROPPED_KEY = /^cell\.(?:data\b|http\.allow_from$)/;

/**
 * Adapts a service's configuration for `cell dev`. Its hosts end in `.localhost`, none redirects, and it is neither
 * public nor private.
 * `[cell.data]` is dropped, because its backup would write into production's backup. `inspectedEntry` is the entry file
 * if a debugger may attach to the service.
 */
export function devConfig(given: ServiceConfig, inspectedEntry?: string): ServiceConfig {
  const { isPublic: _, ...config } = withDefaultSandbox(given);
  const hosts = programSettings(config).http?.hosts.map((host) => host.replace(/(?:\.localhost)?$/, ".localhost"));
  const settings = {
    // An HTTP response that never ends would hold up each save.
    [CELL_KEYS.settings.drainTimeoutMs.path]: "1s",
    ...Object.fromEntries(Object.entries(config.settings ?? {}).filter(([path]) => !DROPPED_KEY.test(path))),
    ...hosts && { [CELL_KEYS.http.hosts.path]: hosts },
    ...programSettings(config).http?.redirectFrom && { [CELL_KEYS.http.redirectFrom.path]: [] },
  };
  const isAlone = dataSettings(config) !== undefined || config.cluster?.keep === "exactly-one";
  if (inspectedEntry === undefined) return { ...config, settings, ...isAlone && { swap: "after" } };
  // The worker runs the project's own files, unbundled, and takes over the debugger's port from the previous worker.
  const files = [...config.files ?? [], inspectedEntry];
  return { ...config, settings, files, swap: "after", capsid: { ...CAPSID_DEFAULTS, sandbox: "off" } };
}

/** The URLs of a service with this `devConfig`; none without `[cell.http]`. */
export function devUrls(service: string, config: ServiceConfig, port: number): string[] {
  const { http } = programSettings(config);
  if (http === undefined) return [];
  const hosts = http.hosts.length > 0 ? http.hosts : [`${service}.localhost`];
  return hosts.map((host) => `http://${host.replace("*", "any")}:${port}${http.path}`);
}
