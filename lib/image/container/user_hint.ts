/** Matches the output of programs that cannot become another user, or that insist on a particular one. */
const ABOUT_USERS =
  /\b(?:root|superuser|[sepr]?uid|su|sudo|gosu|runuser|chroot|setpriv|privileges?|set[ug]id|initgroups|not permitted)\b(?![/@])/i;
const HINT_START = "An image has only one user";

/** Whether a program's output suggests that it has failed because its container has only one user. */
export function mentionsUsers(output: string): boolean {
  return ABOUT_USERS.test(output);
}

/** Whether a line of a log has a `userHint`. */
export function hasUserHint(line: string): boolean {
  return line.includes(HINT_START);
}

/** The hint for an image that may need another user than `uid`, or two. */
export function userHint(uid: number): string {
  const remedy = uid === 0
    ? "If it does not run as root, set user below [cell] to the user that it changes to"
    : 'If it needs root, write user = "root" below [cell]';
  return `${HINT_START}, here uid ${uid}, and cannot change to another. ${remedy}. ` +
    "An image that needs two users is not supported: use its rootless variant, or start its server with entrypoint";
}
