#!/bin/sh
# A client places orders. Meanwhile, three times, the machine that has the database is destroyed, and a new one joins.
# In the end the database has every order that was answered. The machines are homes on this Linux computer.
#
#     sh examples/lose-a-machine.sh
set -eu
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)

# `on ann cell ...` is what somebody would type at the machine ann.
on() {
  home=$work/nodes/$1
  shift
  CELL_HOME=$home "$@"
}
the_end() {
  for node in $(ls "$work/nodes"); do on "$node" cell down >/dev/null 2>&1 & done
  wait
  rm -rf "$work"
}
trap the_end EXIT
trap 'exit 1' INT TERM

# On machines of their own none of the lines below [network] would be needed.
new_home() {
  on "$1" cell init --node-id "$1" 2>/dev/null
  printf 'host = "127.0.0.1"\nport = 0\ngossip_port = 0\nmulticast = false\n' >>"$work/nodes/$1/node.toml"
}
add_node() {
  new_home "$1"
  on "$1" cell join "$(on vps cell token create 2>/dev/null)"
}
# Reads a text field of a command's --json. With jq: jq -r .NAME
field() {
  sed -n "s/^  \"$1\": \"\(.*\)\",*$/\1/p"
}
# Places 20 orders, and notes those that were answered.
place_orders() {
  for number in $(seq 20); do
    if on vps cell call orders place "$1-$number" --json >/dev/null; then echo "$1-$number" >>"$work/answered"; fi
  done
}

# The client runs on vps, and the data lies on the other nodes.
mkdir "$work/nodes"
new_home vps
for node in ann bob cid; do add_node "$node"; done
on vps cell deploy "$here/orders" --where 'node!=vps'

: >"$work/answered"
for fresh in dan eve fay; do
  on vps cell wait synced orders
  owner=$(on vps cell data orders --json | field owner)
  place_orders "before-$fresh"
  place_orders "during-$fresh" &
  echo "destroying $owner after $(wc -l <"$work/answered") orders"
  kill -9 $(grep -lxzF "CELL_HOME=$work/nodes/$owner" /proc/[0-9]*/environ 2>/dev/null | cut -d/ -f3) || true
  chmod -R u+w "$work/nodes/$owner"
  rm -rf "$work/nodes/$owner"
  on vps cell wait up orders
  wait
  on vps cell members remove "$owner"
  add_node "$fresh"
done

on vps cell call orders list --raw >"$work/stored"
lost=$(grep -cvxFf "$work/stored" "$work/answered" || true)
echo "$(wc -l <"$work/answered") orders were answered, and $lost of them are lost"
[ "$lost" = 0 ]
