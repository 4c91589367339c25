/** Decides whether an operator could act on the warnings in the logs of Cell's own processes. */
import { writeFileSync } from "node:fs";
import { MINUTE } from "../../lib/base/mod.ts";
import { type Period, periodAt } from "./report.ts";
import type { YearStage } from "./year_stage.ts";

/** A node may notice an accident so long after the cluster has recovered from it. */
const AFTERMATH_MS = MINUTE;

/** The warnings that name a cause or a remedy, by the kinds of event that explain them. */
const EXPLAINED: readonly { readonly during: RegExp; readonly warning: RegExp }[] = [
  { during: /broken deploy/, warning: /before_release has failed/ },
  { during: /full disk/, warning: /ENOSPC|the disk\b.*is full/ },
  // Redis and PostgreSQL exit when they cannot write their logs.
  { during: /full disk/, warning: /tickets-(scans|orders)@\d+: (failed to start: )?exited with code 1/ },
  { during: /stalled agent/, warning: /nucleus\.\w+ did not answer/ },
  { during: /offline/, warning: /notify: the request to .* is retried/ },
  // A name leads to the old VPS at first, and nowhere while its record is replaced.
  { during: /new VPS/, warning: /port 80 is closed at an address of|the name does not lead here/ },
  { during: /from a backup/, warning: /were set aside in \S+\/diverged-/ },
  // The gateway says why it could not answer a visitor.
  {
    during: /reboot|power cut|router|offline|stalled|full disk|dead card|new VPS/,
    warning: /warn: ((GET|POST) \/|TCP port \d+ of )/,
  },
  // The test's machine may keep that device for root. The story's images do not need it.
  { during: /./, warning: /no outbound network, since this user cannot open \/dev\/net\/tun/ },
  // The test's machine may be overloaded at any time.
  { during: /./, warning: /event loop was blocked|are slow, so no shard moves: scale it/ },
];

/** Writes the logs of all machines into one file, in the order of time. */
export function saveLogs({ servers }: YearStage, path: string): void {
  const lines = servers.flatMap((server) =>
    server.logLines().map((line) => line.replace(" s ", ` ${server.hostname} `))
  );
  writeFileSync(path, lines.sort().join("\n"));
}

/** The warnings and errors that no event of their time explains, each with the name of its machine. */
export function unexplainedWarnings({ servers }: YearStage, periods: readonly Period[]): string[] {
  const isExplained = (line: string): boolean => {
    const atMs = Date.parse(line.split(" ")[0]!);
    const recent = periods.filter(({ startedAtMs }) => startedAtMs <= atMs && startedAtMs > atMs - AFTERMATH_MS);
    const kinds = [periodAt(periods, atMs - AFTERMATH_MS), ...recent].map((period) => period?.kind ?? "set-up");
    return EXPLAINED.some(({ during, warning }) => warning.test(line) && kinds.some((kind) => during.test(kind)));
  };
  // A full disk cuts a line short, and the next line says so.
  const isWarning = (line: string, index: number, lines: readonly string[]): boolean =>
    /\b(warn|warning|error): /.test(line) &&
    !/lines? w\w+ lost: (ENOSPC|the disk is full)/.test(lines[index + 1] ?? "");
  return servers.flatMap((server) =>
    server.logLines().filter(isWarning).filter((line) => !isExplained(line))
      .map((line) => `${server.hostname}: ${line}`)
  );
}
