import { expect, test } from "bun:test";
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { takeImage } from "./take_image.ts";

let folder: string;
eachInFolder((made) => folder = made);

test.each(["config.json", "blobs/sha256"])("a build that leaves %s as a link has made no image", async (name) => {
  mkdirSync(join(folder, "blobs"));
  symlinkSync("/etc", join(folder, name));
  await expect(takeImage(folder, new Map())).rejects.toThrow(`${name} is neither a file nor a folder`);
});
