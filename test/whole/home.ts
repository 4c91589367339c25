import { BINARY, untilAnswered } from "../harness/mod.ts";
import { KeySite, writeNotes } from "../journey/sites.ts";
import { NEWEST_RELEASE, releasedBinary } from "../release/fixtures/released_binary.ts";
import { PATIENCE_MS } from "../year/year_stage.ts";
import { NOTES_HOST, type WholeStage } from "./whole_stage.ts";

/** The boards behind the router, with their places. */
export const BOARDS = { attic: "ann", cellar: "bob" } as const;

/** What the owner has from the time of the earlier release. */
export interface Home {
  readonly backupKey: string;
  /** A note that the site `notes` has stored. */
  readonly note: string;
}

/** Sets up a VPS and two boards with the newest release, with a site and the cluster's backup. */
export async function installHome(stage: WholeStage): Promise<Home> {
  const { year } = stage;
  year.installOnLaptop(await releasedBinary(NEWEST_RELEASE));
  year.vps = await stage.install("vps", "vps");
  for (const [name, place] of Object.entries(BOARDS)) await stage.install(name, place);
  await stage.ownerTypes("cell setup root@vps --public");
  await Promise.all(Object.keys(BOARDS).map((name) => stage.ownerTypes(`cell setup root@${name} --join root@vps`)));
  writeNotes(year);
  await stage.owner("deploy notes");
  const { stdout, stderr } = await stage.owner(`backup --to ${year.backupFolder}`);
  const [backupKey] = /^(?:[0-9a-f]{8}-?){5}$/m.exec(stdout + stderr)!;
  const notes = new KeySite(year, "notes", "notes");
  const note = await untilAnswered(() => notes.write(), NOTES_HOST, PATIENCE_MS);
  await year.untilRedundant(["notes"]);
  year.installOnLaptop(BINARY);
  return { backupKey, note };
}
