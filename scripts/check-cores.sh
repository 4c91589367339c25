#!/usr/bin/env sh
# The cores, which do no I/O, are checked by Deno too: it knows nothing of Bun or Node.
set -eu
cd "$(dirname "$0")/.."
exec scripts/deno.sh check lib/base/mod.ts lib/schema/mod.ts lib/wire/mod.ts lib/roots/mod.ts lib/sim/mod.ts lib/nucleus/core/mod.ts \
  lib/gossip/core/mod.ts lib/gossip/catalog/mod.ts lib/raft/mod.ts lib/kv/mod.ts lib/dht/core/mod.ts lib/routing/core/mod.ts \
  lib/vivaldi/mod.ts lib/autoscaler/mod.ts lib/events/core/mod.ts
