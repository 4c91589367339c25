import { realpathSync, statSync } from "node:fs";
import { basename, dirname, isAbsolute, join, relative } from "node:path";
import { CellError, orElse, shellText } from "../../base/mod.ts";
import { isWithin } from "../../host/sandbox/mod.ts";
import { home, mountPointOf, readJson, writeJson } from "../../host/home/mod.ts";
import { singleFileAdvice } from "../../package/mod.ts";

/** An included host folder, as long as its path leads to the same folder on the same disk. */
export class HostFolder {
  readonly #realPath: string;
  readonly #identity: string;
  readonly #place: string | undefined;
  /** The patterns that keep the backup from containing itself, or the home with the node's keys. */
  readonly exclude: readonly string[];

  /**
   * Records the folder's disk in `metaFolder`. Throws if the disk of the last record is not mounted, or the path is no
   * folder that can be backed up. `place` returns the present place of the backup.
   */
  constructor(private readonly path: string, metaFolder: string, private readonly place: () => string | undefined) {
    checkDisk(path, join(metaFolder, "disk.json"));
    if (!statSync(path).isDirectory()) throw new CellError("FAILED_PRECONDITION", singleFileAdvice(path));
    this.#realPath = realpathSync(path);
    this.#identity = identityAt(path);
    this.#place = place();
    const ofPlace = this.#place !== undefined && isAbsolute(this.#place) ? [futureRealPath(this.#place)] : [];
    const own = [futureRealPath(home()), ...ofPlace];
    if (own.includes(this.#realPath) || ofPlace.some((one) => isWithin(this.#realPath, join(one, "data")))) {
      const advice = `Give the service another folder, or run cell backup --exclude ${shellText(path)}`;
      throw new CellError("FAILED_PRECONDITION", `it holds Cell's home or the backup itself. ${advice}`);
    }
    this.exclude = own.filter((one) => isWithin(one, this.#realPath))
      .map((one) => `/${relative(this.#realPath, one).replace(/[\\*?[\] ]/g, "\\$&")}/`);
  }

  /** Whether the capture has to begin anew: a disk has come or gone, the folder was replaced, or the place has changed. */
  get isOutdated(): boolean {
    return orElse(() => identityAt(this.path), undefined) !== this.#identity || this.place() !== this.#place;
  }
}

/** The files of a disk that is away must not count as deleted. New files prove nothing, since the service goes on writing. */
function checkDisk(path: string, record: string): void {
  const recorded = readJson(record, (json: { mountPoint: string }) => String(json.mountPoint));
  if (recorded !== undefined && mountPointOf(recorded) !== recorded) {
    const advice = `Mount it, or to back the folder up without them: rm ${shellText(record)}`;
    throw new CellError("UNAVAILABLE", `its files are on ${recorded}, which is not mounted. ${advice}`);
  }
  const mountPoint = mountPointOf(path);
  if (mountPoint !== recorded) writeJson(record, { mountPoint });
}

function identityAt(path: string): string {
  const { dev, ino } = statSync(path, { bigint: true });
  return `${dev} ${ino}`;
}

/** The real path of a folder that may be absent for now, as a place is while its disk is away. */
function futureRealPath(path: string): string {
  return orElse(() => realpathSync(path), undefined) ?? join(futureRealPath(dirname(path)), basename(path));
}
