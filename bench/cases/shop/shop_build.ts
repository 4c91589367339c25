import { cpSync } from "node:fs";
import { basename, join } from "node:path";
import { type CertificateFiles, makeCertificate } from "../../../test/gateway/public/public_setup.ts";
import { type CaseContext, runTool } from "../../harness/mod.ts";

/** The shop's host. Customers send it to a port of loopback. */
export const HOST = "shop.test";

const EXAMPLE = join(import.meta.dir, "../../../examples/shop");
const UNTRACKED = new Set([".cell", ".env", "dist", "node_modules"]);

/** The files that every stack runs. */
export interface ShopBuild {
  /** A copy of examples/shop, with its npm packages and its built page. */
  readonly folder: string;
  readonly certificate: CertificateFiles;
}

/** A stack that serves the shop. */
export interface RunningShop {
  readonly httpsPort: number;
  /** The processes of the machine that serves. */
  servingPids(): number[];
  /** The processes of the machine that only keeps a copy. */
  followerPids(): number[];
}

/** Needs npm and openssl. */
export async function buildShop({ resources }: CaseContext): Promise<ShopBuild> {
  const folder = join(resources.temporaryDirectory(), "shop");
  cpSync(EXAMPLE, folder, { recursive: true, filter: (path) => !UNTRACKED.has(basename(path)) });
  const config = Bun.file(join(folder, "web/cell.toml"));
  await config.write((await config.text()).replace("shop.example.com", HOST));
  await runTool(["npm", "ci", "--include=dev", "--prefer-offline", "--no-audit", "--no-fund"], folder);
  await runTool(["npm", "run", "build"], folder);
  return { folder, certificate: makeCertificate(resources.temporaryDirectory(), HOST) };
}
