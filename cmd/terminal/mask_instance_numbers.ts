/** What messages about several instances have in common: `hello@4 ended` and `hello@5 ended` are the same. */
export function maskInstanceNumbers(message: string): string {
  return message.replaceAll(/\d+(\.\d+)?/g, "#");
}
