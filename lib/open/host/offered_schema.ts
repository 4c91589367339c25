import { packageManifest, packageSchema } from "../../package/mod.ts";
import { finishSchema, type Schema } from "../../schema/mod.ts";
import { withoutProxyMethods } from "../../service/proxy_protocol/mod.ts";

/** The methods of a package that strangers may call: no HTTP, TCP, event handler or schedule. Throws like `packageSchema`. */
export async function offeredSchema(sha256: string): Promise<Schema> {
  const schema = withoutProxyMethods(await packageSchema(sha256));
  const { handles = {} } = packageManifest(sha256).events ?? {};
  const methods = Object.entries(schema.methods).filter(([name]) => !Object.hasOwn(handles, name));
  return finishSchema({
    ...schema,
    methods: Object.fromEntries(methods.map(([name, { gene: _, ...rest }]) => [name, rest])),
  });
}
