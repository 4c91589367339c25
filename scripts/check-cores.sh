#!/usr/bin/env sh
# The cores, which do no I/O, are checked by Deno too: it knows nothing of Bun or Node.
set -eu
cd "$(dirname "$0")/.."
exec scripts/deno.sh check \
  lib/base/mod.ts \
  lib/base/sim/mod.ts \
  lib/raft/mod.ts \
  lib/vivaldi/mod.ts \
  lib/schema/mod.ts \
  lib/net/wire/mod.ts \
  lib/net/root_key_rules/mod.ts \
  lib/rpc/routing/core/mod.ts \
  lib/package/data_policy/mod.ts \
  lib/service/scaling_rules/mod.ts \
  lib/store/kv/mod.ts \
  lib/cluster/gossip/membership/mod.ts \
  lib/cluster/gossip/catalog/mod.ts \
  lib/fleet/core/mod.ts \
  lib/events/core/mod.ts lib/events/schedule_core/mod.ts \
  lib/dht/core/mod.ts lib/gateway/notify/core/mod.ts \
  lib/agent/core/mod.ts \
  lib/agent/ownership/mod.ts \
  lib/agent/autoscaler/core/mod.ts
