/** Web applications behind the gateway, beside nginx and Caddy in front of the same application (`services/web_app.ts`). */
import type { Case } from "../../harness/mod.ts";
import { webDownload } from "./download.ts";
import { webFirstCertificate } from "./first_certificate.ts";
import { webFirstRequest } from "./first_request.ts";
import { webHttps } from "./https_rate.ts";
import { webLostRequests } from "./lost_requests.ts";
import { webSockets } from "./open_sockets.ts";
import { webBeside, webTransfer } from "./relay.ts";
import { webRate } from "./request_rate.ts";

export const WEB_CASES: readonly Case[] = [
  webRate,
  webHttps,
  webTransfer,
  webDownload,
  webBeside,
  webSockets,
  webLostRequests,
  webFirstRequest,
  webFirstCertificate,
];
