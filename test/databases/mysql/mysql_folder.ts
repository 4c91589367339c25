import { join } from "node:path";

/** The folder with MySQL's server and client. */
export const MYSQL_FOLDER: string = join(import.meta.dir, "../../../node_modules/.cache/cell-mysql");
