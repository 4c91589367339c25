import { setDefaultTimeout } from "bun:test";
import { describeMixedCluster } from "../previous/mixed_cluster.ts";
import { BUILD_MS_MAX, NEWEST_RELEASE } from "../previous/released_binary.ts";

setDefaultTimeout(BUILD_MS_MAX);

describeMixedCluster(NEWEST_RELEASE);
