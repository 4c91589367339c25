/** The options of `expand`. */
export interface ExpandOptions {
  /** Calls every macro even if its answer in the lock file is up to date, and accepts newer answers. @default false */
  update?: boolean;
  /** Replaces files that a user wrote or changed. @default false */
  force?: boolean;
  /**
   * Whether the expansion runs as part of a command other than `cell expand`. An invalid `@expand` tag that is not in
   * the lock file then only gets a warning, since it may be ordinary comment text. @default false
   */
  isImplied?: boolean;
}
