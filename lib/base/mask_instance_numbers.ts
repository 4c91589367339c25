/** Replaces numbers with "#", so that `hello@4 ended` and `hello@5 ended` compare equal. */
export function maskInstanceNumbers(message: string): string {
  return message.replaceAll(/\d+(\.\d+)?/g, "#");
}
