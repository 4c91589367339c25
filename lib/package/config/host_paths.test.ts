import { expect, test } from "bun:test";
import { hostPathConditions, hostPathIn, programsIn, unmetText } from "../../base/mod.ts";
import { versionFor } from "../../host/toml/mod.ts";
import { IMAGE_KEYS } from "./image_keys.ts";
import { programSettings } from "./program_settings.ts";
import { parseServiceConfig } from "./service_config.ts";

const IMAGE = '[cell]\nimage = "photos"\n';

function mounting(source: string): string {
  return `mounts = { "/library" = "{host:${source}}" }`;
}

test.each([
  ["/mnt/nas/photos/", "/mnt/nas/photos"],
  ["/mnt//My Photos:RO", "/mnt/My Photos:ro"],
  ["/run/media/ann/disk:rw", "/run/media/ann/disk"],
])("the host folder %s is %s", (written, shortest) => {
  const { mounts } = programSettings(parseServiceConfig("cell.toml", IMAGE + mounting(written))).image!;
  expect(mounts).toEqual({ "/library": `{host:${shortest}}` });
  expect(versionFor(IMAGE_KEYS.mounts, mounts)).toBe("0.4.0");
});

test.each([
  [mounting("/"), "the whole machine"],
  [mounting("photos"), "not absolute"],
  [mounting("~/photos"), "~ is not expanded"],
  [mounting("/mnt/../proc"), 'contains ".."'],
  [mounting("/proc/1"), "belongs to /proc"],
  [mounting("/run/dbus:ro"), "belongs to /run"],
  [mounting("/var"), "holds /var/run"],
  [mounting("/home/ann/docker.sock"), "Docker socket"],
  [mounting("/dev/dri"), 'devices = ["/dev/dri"]'],
  [mounting("/mnt/photos:ro,z"), "Only :ro"],
  [mounting("/mnt/photos:ro:rw"), "Only :ro"],
  ['mounts = { "/library" = "/mnt/photos" }', "{host:/mnt/photos}"],
  ['devices = ["/dev"]', "no device below /dev"],
  ['devices = ["/dev/ttyUSB0:/dev/zigbee"]', "the same path"],
  ...[
    "sda",
    "nvme0n1p2",
    "mmcblk0",
    "mapper/root",
    "disk/by-id",
    "mem",
    "tty1",
    "pts/0",
    "sg0",
    "input/event0",
    "uhid",
    "st0",
    "dax0.0",
  ]
    .map((name) => [`devices = ["/dev/${name}"]`, "disks, memory or terminals"]),
])("%s is refused", (line, why) => {
  expect(() => parseServiceConfig("cell.toml", IMAGE + line)).toThrow(why);
});

test("a stage has neither the folders nor the devices of production", () => {
  const text =
    `${IMAGE}mounts = { "/library" = "{host:/mnt}", "/conf" = "conf" }\ndevices = ["/dev/dri", "/dev/ttyUSB0"]`;
  const { image } = programSettings(parseServiceConfig("cell.toml", text, { name: "pr-1", shared: [] }));
  expect([image!.mounts, image!.devices]).toEqual([{ "/conf": "conf" }, undefined]);
});

test("a path travels as a condition of placement, whatever its letters", () => {
  const path = "/mnt/Fotos & Vidéos (2)+a=b";
  const conditions = hostPathConditions([path]);
  const [program = ""] = programsIn(conditions);
  expect(hostPathIn(program)).toBe(path);
  expect(unmetText(conditions, { [`_lacks/${program}`]: "1" })).toBe(`lacks ${path}, or has not mounted it`);
});

test("a path that is too long for a condition gives way to a folder above it", () => {
  const [program = ""] = programsIn(hostPathConditions(["/mnt/nas/Фотографии/семья"]));
  expect(hostPathIn(program)).toBe("/mnt/nas/Фотографии");
});
