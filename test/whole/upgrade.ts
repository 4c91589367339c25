import { expect } from "bun:test";
import { ADDRESSES, until, untilAnswered } from "../harness/mod.ts";
import { BOARDS, type Home } from "./home.ts";
import { writeShop } from "./shop_project.ts";
import { NOTES_HOST, type WholeStage } from "./whole_stage.ts";

/** The name of the teammate's grant. */
export const TEAMMATE = "tess";

/** Gives the teammate the application. */
export async function addTeammate(stage: WholeStage): Promise<void> {
  await stage.owner(`access add ${TEAMMATE} --key ${stage.keyFile}.pub --app shop --can deploy`);
}

/** Upgrades as the changelog says, and adds a second public node, a delegated name and the teammate. */
export async function upgradeAndGrow(stage: WholeStage, { note }: Home): Promise<void> {
  const names = ["vps", ...Object.keys(BOARDS)];
  await stage.year.cell("upgrade", names.map((name) => `${name}: upgraded`));
  for (const name of names) await stage.ownerTypes(`cell setup root@${name}`);

  await stage.install("vps2", "vps2");
  await stage.ownerTypes("cell setup root@vps2 --public --join root@vps");
  await stage.delegate();
  const both = [ADDRESSES.vps, ADDRESSES.vps2].sort();
  await until(async () => Bun.deepEquals(await stage.shopAddresses(), both), "dig to show both public nodes");
  expect(await untilAnswered(() => stage.curl(`https://${NOTES_HOST}/`), NOTES_HOST)).toContain(note);

  await writeShop(stage.laptop);
  await addTeammate(stage);
  await stage.teammate("status");
}
