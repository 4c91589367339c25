import { type DataSettings, dataSettings, type PackageManifest } from "../../package/mod.ts";

/**
 * The data settings once a release is the newest. One without `[cell.data]` keeps the `earlier` ones. A confined release
 * gets no backup that way, because its variables would choose the endpoint, and its manifest the secrets that go there.
 */
export function settingsAfter(earlier: DataSettings | undefined, manifest: PackageManifest): DataSettings | undefined {
  const settings = dataSettings(manifest) ?? earlier;
  if (settings === undefined || !manifest.isConfined) return settings;
  const { backup: _, ...rest } = settings;
  return rest;
}
