/** Returns a value for a generated secret: 256 random bits as hexadecimal digits, which need no quoting anywhere. */
export function randomSecret(): string {
  return Buffer.from(crypto.getRandomValues(new Uint8Array(32))).toString("hex");
}
