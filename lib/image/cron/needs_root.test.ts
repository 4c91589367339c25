import { expect, test } from "bun:test";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { READS_MAX } from "./image_files.ts";
import { needsRootForCron, withCronUser } from "./mod.ts";
import type { CronSubject } from "./needs_root.ts";

let folder: string;
eachInFolder((made) => folder = made);

type Files = Record<string, string>;

const DISTRIBUTION: Files = {
  "etc/crontabs/root": "# min hour\n*/15\t*\t*\t*\t*\trun-parts /etc/periodic/15min\n",
  "etc/crontab": "SHELL=/bin/sh\n17 * * * * root cd / && run-parts --report /etc/cron.hourly\n",
  "etc/cron.daily/dpkg": "",
  "etc/periodic/daily/logrotate": "",
};
const JOB: Files = { "etc/cron.d/backup": "0 3 * * * root backup" };
const S6: Files = {
  "etc/s6-overlay/s6-rc.d/init-crontab/run": 'crontab -u "$user" "/config/crontabs/$user"',
  "etc/s6-overlay/s6-rc.d/svc-cron/run": 'if [ -n "$(crontab -l -u abc)" ]; then\n  exec busybox crond -f\nfi',
};

function needsRoot(cmd: string, files: Files, settings: Partial<CronSubject> = {}): boolean {
  const root = join(folder, "root");
  for (const [name, text] of Object.entries({ ...DISTRIBUTION, ...files })) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  }
  const empty = { entrypoint: [], env: {}, user: "", workdir: "", volumes: [], ports: [], stopSignal: "" };
  const config = { ...empty, cmd: cmd.split(" ") };
  return needsRootForCron({ root, config, filesFolder: join(folder, "packed"), mounts: {}, volumes: [], ...settings });
}

test.each([
  ["", "crond -f", "", "root"],
  ["", "/sbin/tini -- /usr/sbin/cron -f", "", "root"],
  ["", "/bin/sh -c cron && tail -f /log", "", "root"],
  ["/enter", "crond -f", "", "root"],
  ["/enter", "sh -c crond && serve", "", ""],
  ["", "crond -f", "app", "app"],
  ["", "serve", "", ""],
])("the entrypoint %p with the command %p and the user %p runs as %p", (entrypoint, cmd, user, expected) => {
  const words = { entrypoint: entrypoint === "" ? [] : [entrypoint], cmd: cmd.split(" ") };
  const config = { ...words, env: {}, user, workdir: "", volumes: [], ports: [], stopSignal: "" };
  expect(withCronUser({ config }).user).toBe(expected);
});

test.each<[string, Files]>([
  ["start", { ...JOB, "usr/local/bin/start": "set -e\nservice cron start\nexec nginx" }],
  ["sh /a", { "a": ". /b.sh", "b.sh": 'echo "$WHEN backup" | crontab -\ncrond >/dev/null &' }],
  ["/a", { "a": "crond", "etc/periodic/hourly/backup": "" }],
  ["/a", { ...JOB, "a": "for f in /docker-entrypoint.d/*; do $f; done", "docker-entrypoint.d/9.sh": "crond -b" }],
  ["/init", { ...S6, "defaults/crontabs/abc": "*/5 * * * * php cron.php" }],
  ["s6-svscan /sv", { ...JOB, "sv/jobs/run": "#!/bin/execlineb -P\nfdmove -c 2 1 crond -f" }],
  ["supervisord -n", { ...JOB, "etc/supervisor/conf.d/a.conf": "[program:a]\ncommand = /usr/sbin/cron -f" }],
  ["supervisord -c /app/s.conf", { ...JOB, "app/s.conf": "[program:a]\ncommand=crond -f" }],
])("%s needs root with %j", (cmd, files) => {
  expect(needsRoot(cmd, files)).toBe(true);
  expect(needsRoot(cmd, files, { user: "root" })).toBe(false);
});

test.each<[string, Files]>([
  ["nginx", { ...JOB, ...S6, "cron.sh": "exec busybox crond -f" }],
  ["/init", S6],
  ["/init", { ...JOB, "etc/services.d/cron/run": "crond -f", "etc/services.d/cron/down": "" }],
  ["/a", { "a": "crond\nexec nginx" }],
  ["/a", { ...JOB, "a": '# crond\necho "no; cron"\nwp cron event run\nservice cron stop\n/a' }],
  ["supercronic /etc/crontab", JOB],
  ["php artisan cron", JOB],
])("%s does not need root with %j", (cmd, files) => expect(needsRoot(cmd, files)).toBe(false));

test("the service's command and mounts replace those of the image", () => {
  expect(needsRoot("crond -f", {}, { command: ["nginx"] })).toBe(false);
  expect(needsRoot("crond -f", {}, { entrypoint: ["/wait"], command: ["{entrypoint}"] })).toBe(true);
  mkdirSync(join(folder, "packed"));
  writeFileSync(join(folder, "packed/start"), "crond");
  const mounts = { "/start": "start", "/etc/crontabs/root": "jobs" };
  expect(needsRoot("/start", {}, { mounts })).toBe(true);
});

test("links stay in the image, and the reads are bounded", () => {
  writeFileSync(join(folder, "outside"), "crond");
  mkdirSync(join(folder, "root"));
  symlinkSync(join(folder, "outside"), join(folder, "root/link"));
  expect(needsRoot("/link", JOB)).toBe(false);
  const many = Array.from({ length: READS_MAX }, (_, index) => `/absent${index}\n`).join("");
  expect(needsRoot("/a", { ...JOB, a: `${many}/b`, b: "crond" })).toBe(false);
});
