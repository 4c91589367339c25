#!/bin/sh
# Fifty nodes of a DHT on this machine hold a hundred values. Half of the nodes are killed, the authors among them, and every
# value is still there. Each node has a home and a key of its own, and none belongs to a cluster.
#
#     sh examples/dht-swarm.sh [NODES [KEYS]]    at least 10 nodes
set -eu
work=$(mktemp -d)
nodes=${1:-50}
keys=${2:-100}

# `on 7 cell ...` is what somebody would type at the seventh machine.
on() {
  home=$work/$1
  shift
  CELL_HOME=$home "$@"
}
the_end() {
  # shellcheck disable=SC2046
  kill -9 $(cat "$work"/*.pid) 2>/dev/null || true
  wait 2>/dev/null
  rm -rf "$work"
}
trap the_end EXIT
trap 'exit 1' HUP INT TERM

start() {
  node=$1
  shift
  CELL_HOME=$work/$node cell dht --host 127.0.0.1 --port 0 "$@" 2>"$work/$node.log" &
  echo $! >"$work/$node.pid"
}
await() {
  until grep -qs 'is ready' "$work/$1.log"; do
    kill -0 "$(cat "$work/$1.pid")" || { cat "$work/$1.log" >&2 && exit 1; }
    sleep 0.05
  done
}

# One address is all that a new node has to know.
start 1
await 1
entrance=$(sed -n 's/.*listens at UDP //p' "$work/1.log")
for node in $(seq 2 $nodes); do start "$node" --bootstrap "$entrance"; done
for node in $(seq 2 $nodes); do await "$node"; done
echo "$nodes nodes have joined through $entrance"

# Five machines do something for each key, side by side: `each FIRST ACTION` begins with the machine FIRST.
each() {
  pids=
  for lane in 0 1 2 3 4; do
    for key in $(seq $((lane + 1)) 5 $keys); do "$2" $(($1 + lane)) "$key"; done &
    pids="$pids $!"
  done
  for pid in $pids; do wait "$pid"; done
}
put() { on "$1" cell dht put "key-$2" "value-$2" 2>/dev/null; }
get() { [ "$(on "$1" cell dht get "key-$2")" = "value-$2" ] && echo "$2" >>"$work/found"; }

each 1 put
echo "$keys values are stored"

for node in $(seq $((nodes / 2))); do
  kill -9 "$(cat "$work/$node.pid")"
  rm "$work/$node.pid"
done
echo "$((nodes / 2)) nodes are killed"

each $((nodes - 4)) get
on $nodes cell dht stats
echo "$(grep -c . "$work/found") of $keys values were found"
