import { volumeFolder } from "../../host/home/mod.ts";
import type { SettingChange } from "../model/mod.ts";

/** Returns a warning for each volume whose files the next release does not see. */
export function droppedVolumeWarnings(service: string, changes: readonly SettingChange[]): string[] {
  const change = changes.find(({ key }) => key === "volumes");
  const before: string[] = JSON.parse(change?.before ?? "[]");
  const after: string[] = JSON.parse(change?.after ?? "[]");
  return before.filter((path) => !after.some((kept) => `${path}/`.startsWith(`${kept}/`))).map((path) =>
    `${service} drops the volume ${path}. Its files stay in data/${service}/${
      volumeFolder(path)
    }, and the program no ` +
    `longer sees them. To keep it: [cell] volumes = ${JSON.stringify([...after, path])}`
  );
}
