import { CellError, tooOldFor } from "../../../base/mod.ts";
import { isRecent } from "../node_versions.ts";
import type { SurveyedNode } from "../writer/mod.ts";

/** Returns the id of the member `name`. Throws unless it can be the deputy of a backup in `place`. */
export async function deputyNamed({ cluster, fleet }: SurveyedNode, place: string, name: string): Promise<string> {
  if (!place.startsWith("s3://")) {
    const why = `only ${cluster.name} reaches the folder ${place}, so that backup waits for it`;
    throw new CellError("INVALID_ARGUMENT", `a deputy needs a bucket: ${why}`);
  }
  const named = (await cluster.overview.members()).filter((one) => one.name === name && one.state !== "left");
  const member = named.find(({ state }) => state === "alive") ?? named[0];
  if (member === undefined) throw new CellError("NOT_FOUND", `no member is called ${name}. See cell members`);
  if (member.isSelf) throw new CellError("INVALID_ARGUMENT", `${name} writes the backup. Name another node`);
  if (isRecent(fleet, member.id)) return member.id;
  throw new CellError("FAILED_PRECONDITION", `${name} ${tooOldFor("being the backup's deputy")}. Run cell upgrade`);
}
