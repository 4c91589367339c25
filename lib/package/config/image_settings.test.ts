import { expect, test } from "bun:test";
import { type ImageDefaults, withImageDefaults } from "./image_defaults.ts";
import { ownsDataFolder, programSettings } from "./program_settings.ts";
import { parseServiceConfig } from "./service_config.ts";

const POSTGRES: ImageDefaults = { volumes: ["/var/lib/pg/"], ports: [5432], stopSignal: "2" };

function resolved(text: string, defaults: Partial<ImageDefaults> = {}): ReturnType<typeof withImageDefaults> {
  const config = parseServiceConfig("cell.toml", `[cell]\nimage = "pg:17"\n${text}`);
  return withImageDefaults(config, { ...POSTGRES, ...defaults });
}

test("the volumes, the only port and the stop signal come from the image", () => {
  expect(programSettings(resolved("[cell.tcp]").config)).toMatchObject({
    command: [],
    stopSignal: "SIGINT",
    image: { reference: "pg:17", volumes: ["/var/lib/pg"], mounts: {}, port: 5432 },
  });
  expect(ownsDataFolder(resolved("").config)).toBe(true);
});

test("written keys replace those of the image", () => {
  const { config } = resolved(
    'volumes = []\nstop_signal = "term"\nuser = 0\nentrypoint = []\nmounts = { "/app/" = "./" }\n[cell.http]\nport = 80',
  );
  expect(programSettings(config)).toMatchObject({
    stopSignal: "SIGTERM",
    image: { volumes: [], user: "0", entrypoint: [], mounts: { "/app": "." }, port: 80 },
  });
  expect(ownsDataFolder(config)).toBe(false);
});

test.each([
  { written: ["/backups"], own: ["/var/lib/pg/"], kept: ["/backups", "/var/lib/pg"] },
  { written: ["/var/lib/p"], own: ["/var/lib/pg"], kept: ["/var/lib/p", "/var/lib/pg"] },
  { written: ["/var/lib/pg/data"], own: ["/var/lib/pg"], kept: ["/var/lib/pg", "/var/lib/pg/data"] },
  { written: ["/var/lib"], own: ["/var/lib/pg"], kept: ["/var/lib", "/var/lib/pg"] },
  { written: ["/data"], own: ["/data", "/logs", "/sys/fs/cgroup"], kept: ["/data", "/logs"] },
])("written volumes add to those of the image: %j", ({ written, own, kept }) => {
  const { config } = resolved(`volumes = ${JSON.stringify(written)}`, { volumes: own });
  expect(programSettings(config).image?.volumes).toEqual(kept);
});

test("a mount replaces the image's volume at its path", () => {
  expect(programSettings(resolved('mounts = { "/var/lib/pg" = "pg" }').config).image?.volumes).toEqual([]);
});

test("several ports and an unknown signal give warnings instead of defaults", () => {
  const { config, warnings } = resolved("[cell.http]", { ports: [80, 443], stopSignal: "SIGRTMIN+3" });
  expect(programSettings(config).image?.port).toBeUndefined();
  expect(warnings).toEqual([
    expect.stringContaining("port = 80 below [cell.http]"),
    expect.stringContaining("SIGTERM"),
  ]);
});

test("[cell.data] needs a volume, since it would copy nothing", () => {
  expect(() => resolved("[cell.data]", { volumes: [] })).toThrow("pg:17 has no volume");
  expect(resolved("volumes = []\n[cell.data]").warnings).toEqual([expect.stringContaining("has no volume")]);
  expect(resolved("[cell.data]").warnings).toEqual([]);
});

test("an excluded path of the image gives a warning with its path in the data folder", () => {
  const patterns = ["/var/lib/pg/log/", "*.tmp", "volumes/var/lib/pg/a", "/var/lib/pgx"];
  expect(resolved(`[cell.data]\nexclude = ${JSON.stringify(patterns)}`).warnings)
    .toEqual([expect.stringContaining('Write "volumes/var/lib/pg/log/"')]);
});

test.each([
  ["privileged = true", "Privileges are not supported"],
  ['cap_add = ["NET_ADMIN"]', "Privileges are not supported"],
  ['network_mode = "host"', "host's network is not supported"],
  ['[cell.capsid]\nnetwork = "host"', "host's network is not supported"],
  ['volumes = ["/var/run/docker.sock:/var/run/docker.sock"]', "Docker socket is not supported"],
  ['mounts = { "/sock" = "/run/docker.sock" }', "Docker socket is not supported"],
  ['[cell.capsid]\nwrite = ["/run/docker.sock"]', "Docker socket is not supported"],
  ['[cell.capsid]\nsandbox = "off"', "always runs under bubblewrap"],
  ['volumes = ["./data:/data"]', "only the path in the image"],
  ['volumes = ["/data/../.."]', "an absolute path"],
  ['volumes = ["//"]', "nothing can be mounted at /"],
  ['mounts = { "/proc/sys" = "a" }', "nothing can be mounted at /proc/sys"],
  ['mounts = { "/a" = "../a" }', "within the service's folder"],
  ['mounts = { "/a" = "a", "/a/" = "b" }', "named twice"],
  ['volumes = ["/a"]\nmounts = { "/a" = "a" }', "in mounts too"],
  ['command = ["pg", "{data}"]', "the path of a volume"],
  ['entry = "a.ts"', "an image or an entry"],
  ['swap = "beside"', "two would share /var/lib/pg"],
  ["[cell.biology]\nmax_replicas = 2", "two would share /var/lib/pg"],
  ["expose = [81]", "Write the first as port"],
  ["expose = [0]\n[cell.tcp]", "at most 16 ports"],
  ['sidecars = { jobs = "run jobs" }', "jobs: expected a list of words"],
  ['sidecars = { jobs = ["run", "{data}"] }', "the path of a volume"],
  ['cron = "0 * * * *"\nsidecars = { jobs = ["run"] }', "has no sidecars"],
  ["[cell.tcp]\nport = 0", "from 1 to 65535"],
])("an image with %j is refused", (text, message) => {
  expect(() => resolved(text)).toThrow(message);
});

test.each([['[cell]\nvolumes = ["/a"]', "without image"], ["[cell.http]\nport = 80", "$PORT"]])(
  "%j needs an image",
  (text, message) => expect(() => parseServiceConfig("cell.toml", text)).toThrow(message),
);

test.each([
  ["[cell.http]", { PORT: "3000" }, "PORT=3000 with 5432"],
  ["[cell.tcp]", { HOST: "db", PORT: "5432" }, "HOST=db with 0.0.0.0"],
  ["[cell.tcp]", { HOST: "0.0.0.0", PORT: "5432" }, undefined],
  ["", { PORT: "3000" }, undefined],
  ["port_variables = false\n[cell.http]", { PORT: "3000" }, undefined],
  ['secrets = ["HOST"]\n[cell.http]\n[cell.env]\nPORT = "1"', { HOST: "db", PORT: "3000" }, undefined],
])("with %j, a deploy warns of the image's %j: %p", (text, portVariables, replaced) => {
  const warning = expect.stringMatching(`${replaced}.*port_variables = false`);
  expect(resolved(text, { portVariables }).warnings).toEqual(replaced === undefined ? [] : [warning]);
});

test("an image's PORT is suggested if it exposes none, and a site is not suggested the port of ssh", () => {
  expect(resolved("[cell.http]", { ports: [], portVariables: { PORT: "3000" } }).warnings)
    .toEqual([expect.stringMatching(/PORT=3000 with a free port.*port = 3000 below/)]);
  expect(resolved("[cell.http]", { ports: [22, 3000] }).warnings).toEqual([expect.stringContaining("port = 3000")]);
});

test.each([[[]], [[80]], [[80, 443]]])("without port variables, the instance finds its port among %j", (ports) => {
  const withoutVariables = (text: string) => resolved(`port_variables = false\n${text}`, { ports });
  expect(programSettings(withoutVariables("[cell.http]").config).image!.port).toBeUndefined();
  for (const text of ["", "[cell.http]", "[cell.tcp]\nport = 1", 'command = ["-p", "{port}"]\n[cell.http]']) {
    expect(withoutVariables(text).warnings).toEqual([]);
  }
});

test("{healthcheck} stands for the image's own check, and nothing else turns that on", () => {
  const healthCommand = ["/bin/sh", "-c", "pg_isready"];
  const own = '[cell.health]\ncommand = ["{healthcheck}"]';
  expect(programSettings(resolved(own, { healthCommand }).config).health?.command).toEqual(healthCommand);
  expect(programSettings(resolved("", { healthCommand }).config).health).toBeUndefined();
  expect(() => resolved(own, {})).toThrow("has no HEALTHCHECK");
});
