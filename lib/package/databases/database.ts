/** A variable that `cell add` writes. Without a `value`, it is a template of the password. */
export interface ServerVariable {
  readonly name: string;
  readonly value?: string;
  readonly comment?: string;
}

/** A kind of database server. Its scripts are for `sh` in the server's image, and run through `scriptCommand`. */
export interface Database {
  /** The operand of `cell add`, and the name of the service's folder. */
  readonly name: string;
  readonly title: string;
  /** The image that `cell add` writes. Its tag pins a major version that the tests of `open_files` cover. */
  readonly image: string;
  /** Matches the names of all images with this server, without their tags. */
  readonly images: RegExp;
  readonly port: number;
  readonly volume: string;
  /** The name of the generated password. It is unusual, because a deploy reuses an existing secret of the same name. */
  readonly secret: string;
  /** The command that makes the server sync each write before the answer. */
  readonly command: readonly string[];
  readonly env: readonly ServerVariable[];
  /** A command that needs an answer of the server. It logs in properly, or the server would log each check. */
  readonly check: readonly string[];
  /** Set if the server also syncs a change before it shows it to other clients. InnoDB does not. */
  readonly trustFsync?: true;
  /** The protocol, which is also the usual scheme of its URLs. */
  readonly scheme: "postgresql" | "mysql" | "redis";
  readonly user: string;
  /** The name of the database within the server. */
  readonly path: string;
  /** The variables in which programs expect the URL, the usual one first. */
  readonly variables: readonly [string, ...string[]];
  /** The variables from which its images take the password of the application's user. The first that is set counts. */
  readonly passwordVariables: readonly string[];
  /** The start of each script. It reads the user and the database from the image's variables. */
  readonly prelude: string;
  /** The script that becomes the server's client. */
  readonly shell: string;
  /**
   * The script that gives the files the passwords of the service's variables, without knowing the old ones. **The server
   * has to be stopped.** Absent if the files have no password.
   */
  readonly resetPassword?: string;
  /**
   * The script for a stage's copy of the files, before `resetPassword`. It ends their ties to other servers, their jobs
   * and their passwords, and deletes the rows that the server does not see, since no scrub would reach them.
   * **Never for production.**
   */
  readonly isolateCopy?: string;
  readonly rotation: RotationScripts;
}

/** The steps of a change of password in a running server. Each may be repeated. They find the new password in `$next`. */
export interface RotationScripts {
  /** Makes the server accept `$next` beside `$password`. */
  readonly acceptNext: string;
  /** Makes the server accept only `$next`, which is its `$password` by now. */
  readonly dropOld: string;
  /**
   * Set if a user has only one password. `acceptNext` then gives `$next` to a second user, and prints the name of the
   * first. This script removes the second one.
   */
  readonly dropStandIn?: string;
  /** Matches the names of the images in which these scripts do not work. */
  readonly except?: RegExp;
}

/** The variables in which programs expect the URL of any SQL server. */
export const SQL_VARIABLES = [
  "DATABASE_URL",
  "DATABASE_URI",
  "SQLALCHEMY_DATABASE_URI",
  "DB_URL",
  "DB_URI",
  "DB_DSN",
] as const;

/** The secret of a database that has the new password, from the start of a change to its end. */
export function nextSecretOf(secret: string): string {
  return `_CELL_NEXT_${secret}`;
}
