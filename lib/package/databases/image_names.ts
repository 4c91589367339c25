/** Returns the reference of an image without its tag and digest. */
export function imageName(reference: string): string {
  return reference.replace(/(?::[^/@]*)?(?:@.*)?$/, "");
}

/**
 * Returns the reference with another major version of PostgreSQL in its tag, and without a digest: `postgres:15.4-alpine`
 * becomes `postgres:18-alpine`, and `pgvector:pg15` becomes `pgvector:pg18`. Undefined if the tag does not name `from`.
 */
export function withMajor(reference: string, from: number, to: number): string | undefined {
  const name = imageName(reference);
  const tag = reference.slice(name.length).replace(/@.*/, "");
  const version = new RegExp(`(?<=^:|\\bpg)${from}(?:\\.\\d+)*(?![\\d.])`);
  return version.test(tag) ? name + tag.replace(version, String(to)) : undefined;
}
