#!/bin/sh
# Five strangers, all on this machine. Alice publishes a service, Carol and Dave lend their machines to it, and Bob calls it.
# Then Alice and her mirror vanish. Bob's calls go on, and Erin, who comes late, still gets the code. Nobody types an address.
#
#     sh examples/open-network.sh    needs bubblewrap and git
set -eu
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
people="alice bob carol dave erin"

# `on bob cell ...` is what Bob would type at his machine.
on() {
  home=$work/$1
  shift
  CELL_HOME=$home "$@"
}
the_end() {
  for one in $people; do on "$one" cell down >/dev/null 2>&1 || true; done
  rm -rf "$work"
}
trap the_end EXIT
trap 'exit 1' HUP INT TERM

# News takes some seconds from one machine to the next.
soon() {
  deadline=$(($(date +%s) + 90))
  until "$@" >"$work/said" 2>&1; do
    [ "$(date +%s)" -lt "$deadline" ] || { cat "$work/said" >&2 && exit 1; }
    sleep 1
  done
  cat "$work/said"
}
key_in() { grep -o 'ed25519:[0-9a-f]\{64\}' | head -n 1; }
has_hosts() { [ "$(on bob cell discover alice/exchange | grep -c ed25519:)" = "$1" ]; }

# On machines of their own, the homes would need neither --host nor --port.
for one in $people; do
  on "$one" cell init --node-id "$one"
  echo 'host = "127.0.0.1"' >>"$work/$one/node.toml"
  on "$one" cell up
done
find_neighbours() { on "$1" cell deploy dht --lan --host 127.0.0.1 --port 0; }
for one in alice bob carol dave; do find_neighbours "$one"; done

# Alice's key is all that the others have to know.
git init --quiet --bare --initial-branch=main "$work/mirror.git"
alice=$(on alice cell registry publish "$here/exchange" --open --mirror "$work/mirror.git" --json | key_in)
on alice cell deploy "$here/exchange"

printf '[registry]\nseed = true\n' >>"$work/bob/node.toml"
on bob cell registry trust alice "$alice"
soon on bob cell call alice/exchange price BTC

for lender in carol dave; do
  on "$lender" cell registry trust alice "$alice"
  lent=$(soon on "$lender" cell lend alice --memory 512MB --cpu 100% --disk 1GB --yes)
  echo "$lent"
  on alice cell registry vouch exchange "$(echo "$lent" | grep vouch | key_in)" --for 1y
done
soon has_hosts 3
on bob cell discover alice/exchange

on alice cell down
rm -rf "$work/alice" "$work/mirror.git"
echo "Without Alice, Bob gets $(on bob cell call alice/exchange price BTC)"

find_neighbours erin
on erin cell registry trust alice "$alice"
soon on erin cell registry install alice/exchange
echo "Erin's own copy says $(on erin cell call exchange price ETH)"
