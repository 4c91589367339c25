import { volumeFolder } from "../../host/home/mod.ts";
import type { DeployChange } from "../../service/agent_api/mod.ts";

/** Returns a warning for each volume whose files the next release does not see, or for a program's data folder. */
export function droppedVolumeWarnings(service: string, changes: readonly DeployChange[]): string[] {
  const change = changes.find(({ key }) => key === "volumes");
  const before: string[] = JSON.parse(change?.before ?? "[]");
  const after: string[] = JSON.parse(change?.after ?? "[]");
  const isUpdate = changes.some(({ key, before }) => key === "package" && before !== null);
  if (isUpdate && changes.some(({ key, before }) => key === "image" && before === null)) {
    return [
      `${service} becomes an image, which sees only its volumes. Any other files in data/${service} stay there. ` +
      `To use them, move them into a volume's folder, such as data/${service}/${volumeFolder(after[0] ?? "/data")}`,
    ];
  }
  const dropped = before.filter((path) => !after.some((kept) => `${path}/`.startsWith(`${kept}/`)));
  return dropped.map((path) =>
    `${service} drops the volume ${path}. Its files stay in data/${service}/${volumeFolder(path)}, and the ` +
    `program no longer sees them. To keep it: [cell] volumes = ${JSON.stringify([...after, ...dropped])}`
  );
}
