set -e
printf 'listener %s %s\nallow_anonymous true\n' "$PORT" "$HOST" >mosquitto.conf
LD_LIBRARY_PATH=$TOOLS/usr/lib/$(uname -m)-linux-gnu exec "$TOOLS/usr/sbin/mosquitto" -c mosquitto.conf
