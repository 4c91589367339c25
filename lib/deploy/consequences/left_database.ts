import type { DeployPreview } from "../../service/agent_api/mod.ts";
import { VARIABLE_PREFIX } from "./change_summary.ts";

/** Finds the major version in the tag of an image of PostgreSQL. */
const MAJOR = /(?:^|["/])(?:postgres|postgis|pgvector):(?:pg)?(\d+)/;

/**
 * Says why a release of PostgreSQL would not go on with the present data; undefined if it would. The image's own `PGDATA`
 * depends on its major version, which cannot read the files of another anyway.
 */
export function leftDatabase({ service, isNew, changes }: DeployPreview): string | undefined {
  if (isNew) return undefined;
  const changeOf = (wanted: string) => changes.find(({ key }) => key === wanted);
  const image = changeOf("image");
  const [from, to] = [image?.before, image?.after].map((text) => MAJOR.exec(text ?? "")?.[1]);
  // If the node cannot read the present variables, each variable seems new.
  const movesFolder = changeOf(`${VARIABLE_PREFIX}PGDATA`) && !changeOf(`${VARIABLE_PREFIX}*`);
  const changed = [
    ...from && to && from !== to ? [`from PostgreSQL ${from} to ${to}`] : [],
    ...movesFolder ? ["to another data folder (PGDATA)"] : [],
  ];
  if (changed.length === 0) return undefined;
  return `${service} goes ${changed.join(" and ")}, and leaves its present data behind. ` +
    "Only cell db upgrade takes the data along";
}
