set -e
export GITEA_WORK_DIR="$1" HOME="$1" USER=nobody
mkdir -p custom/conf data/gitea-repositories
cat >custom/conf/app.ini <<END
[server]
HTTP_ADDR = $HOST
HTTP_PORT = $PORT
START_SSH_SERVER = true
BUILTIN_SSH_SERVER_USER = git
SSH_LISTEN_HOST = $HOST
SSH_LISTEN_PORT = 2022
SSH_SERVER_HOST_KEYS = $1/host_key
[database]
DB_TYPE = sqlite3
SQLITE_JOURNAL_MODE = WAL
[security]
INSTALL_LOCK = true
[repository]
ENABLE_PUSH_CREATE_USER = true
[queue]
TYPE = channel
[indexer]
ISSUE_INDEXER_TYPE = db
[oauth2]
ENABLED = false
[cron.update_checker]
ENABLED = false
END
if [ -e host_key ]; then
  # The hooks name the data folder, whose path differs between the nodes of a test.
  "$TOOLS/gitea" admin regenerate hooks
else
  "$TOOLS/gitea" migrate
  "$TOOLS/gitea" admin user create --username ada --password long-secret --email ada@git.internal
  ssh-keygen -q -t ed25519 -N "" -f host_key
fi
exec "$TOOLS/gitea" web
