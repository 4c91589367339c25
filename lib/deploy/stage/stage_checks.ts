import { CellError, hostMountsIn } from "../../base/mod.ts";
import { imageOfPackage, packageManifest } from "../../package/mod.ts";
import type { KeptService } from "../../service/agent_api/mod.ts";
import { type Context, report } from "../model/mod.ts";

/**
 * Throws ALREADY_EXISTS if deploying the package `sha256` would move an existing service into a stage or out of one.
 * For a new service in a stage, warns of files that it gets from elsewhere. `before` is the cluster's current service
 * of the same name, if any.
 */
export async function checkStage(context: Context, sha256: string, before: KeptService | null): Promise<void> {
  const { agent } = context;
  const { service, stage, capsid } = packageManifest(sha256);
  const ofHost = hostMountsIn(imageOfPackage(sha256)?.mounts ?? {}).filter(({ isReadOnly }) => !isReadOnly);
  const writable = [...capsid?.write ?? [], ...ofHost.map(({ path }) => path)];
  const taken = (why: string) => new CellError("ALREADY_EXISTS", `deploying ${service}: ${why}`);
  if (before?.stage === stage?.name) return;
  if (stage === undefined) throw taken(`it belongs to a stage. Add --stage ${before!.stage}, or choose another name`);
  const { deployedOn, filesOn, hasFilesHere } = await agent.whereabouts(service);
  const isHere = (await agent.status()).services.some(({ name }) => name === service);
  if (before !== null || isHere || deployedOn.length > 0) {
    throw taken(`a service outside of the stage ${stage.name} has this name. Remove it, or choose another stage`);
  }
  if (hasFilesHere || filesOn.length > 0) {
    const text = `${service} finds the files of an earlier stage ${stage.name} in data/${service}. ` +
      "To start the whole stage empty, remove it with --delete-data first: that deletes the data of all its services. See cell help guide stages";
    report(context, "stage-finds-files", service, text);
  }
  if (writable.length > 0) {
    const text = `${service} may write ${writable.join(", ")}, which no stage keeps apart from production`;
    report(context, "stage-writes-outside", service, text);
  }
}
