import { stageSuffix } from "../../base/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import { plainStoreAnswer, stagedStoreArguments } from "../../service/mod.ts";
import { stageOfCaller } from "../identity/mod.ts";
import { callerName } from "../member/mod.ts";
import type * as Api from "../role_api.ts";
import { StoreService } from "./store_service.ts";

/**
 * Adds the stage's key prefix on the server, for callers whose client does not: clients in other languages, old
 * clients, and clients without `CELL_STAGE`.
 */
export class StagedStoreService extends StoreService {
  override write(request: Parameters<typeof Api.write>[0]): ReturnType<typeof Api.write> {
    return inStage("write", request, (staged) => super.write(staged));
  }

  override read(request: Parameters<typeof Api.read>[0]): ReturnType<typeof Api.read> {
    return inStage("read", request, (staged) => super.read(staged));
  }

  override delete(request: Parameters<typeof Api.delete>[0]): ReturnType<typeof Api.delete> {
    return inStage("delete", request, (staged) => super.delete(staged));
  }

  override range(request: Parameters<typeof Api.range>[0]): ReturnType<typeof Api.range> {
    return inStage("range", request, (staged) => super.range(staged));
  }

  override txn(request: Parameters<typeof Api.txn>[0]): ReturnType<typeof Api.txn> {
    return inStage("txn", request, (staged) => super.txn(staged));
  }

  override queue(request: Parameters<typeof Api.queue>[0]): ReturnType<typeof Api.queue> {
    return inStage("queue", request, (staged) => super.queue(staged));
  }

  override leases(): ReturnType<typeof Api.leases> {
    return inStage("leases", undefined, () => super.leases());
  }

  override async *watch(request: Parameters<typeof Api.watch>[0]): ReturnType<typeof Api.watch> {
    const stage = await stageToMap(request);
    if (stage === undefined) return yield* super.watch(request);
    for await (const change of super.watch(stagedStoreArguments("watch", [request], stage)[0] as typeof request)) {
      yield plainStoreAnswer(change, stage) as Api.Change;
    }
  }
}

function inStage<Request, Answer>(
  method: string,
  request: Request,
  answer: (request: Request) => Promise<Answer>,
): Promise<Answer> {
  if (stageSuffix(callerName()) === undefined) return answer(request);
  return stageToMap(request).then(async (stage) => {
    if (stage === undefined) return await answer(request);
    const [staged] = stagedStoreArguments(method, [request], stage);
    return plainStoreAnswer(await answer(staged as Request), stage) as Answer;
  });
}

/**
 * Returns the stage whose key prefix the server must add to this request. Undefined for production, or if any key
 * already has the prefix; `UntrustedCallerGuard` then refuses keys without it.
 */
async function stageToMap(request: unknown): Promise<string | undefined> {
  const caller = callerName();
  const peer = currentCall()?.peer;
  const suffix = stageSuffix(caller);
  if (suffix === undefined || !Bun.deepEquals(plainStoreAnswer(request, suffix), request)) return undefined;
  return peer && await stageOfCaller(caller, peer);
}
