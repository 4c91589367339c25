import { chmodSync, linkSync, lutimesSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";

/** Creates a folder with a hard link, names that are not UTF-8, old times, and unusual modes. */
export function writeSampleTree(folder: string): void {
  const at = (path: string): Buffer => Buffer.concat([Buffer.from(`${folder}/`), Buffer.from(path, "latin1")]);
  for (const path of ["", "café", "public", "shared"]) mkdirSync(at(path));
  for (const path of ["café/é", "café/è", "session", "invoice", "a\\b\n*"]) writeFileSync(at(path), path);
  linkSync(at("invoice"), at("public/invoice"));
  symlinkSync(Buffer.from("café/é", "latin1"), at("latest"));
  for (const path of ["session", "latest", "public"]) lutimesSync(at(path), 1e9, 1e9 + 0.123456);
  lutimesSync(at("café/è"), 0, new Date("1969-07-20T20:17:40.5Z"));
  for (
    const [path, mode] of Object.entries({ invoice: 0o444, café: 0o555, public: 0o755, shared: 0o3777, "": 0o555 })
  ) {
    chmodSync(at(path), mode);
  }
}
