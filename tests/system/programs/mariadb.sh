# Sourced after lib.sh by the scripts that need a MariaDB server of their own.
# shellcheck shell=bash
PATH=$PATH:/usr/sbin
needs mariadbd mariadb-install-db mariadb-admin

# start_mariadb: starts a new server as the process "mariadb". Sets $mariadb, a MySqlConnector connection string.
start_mariadb() {
  local port common=(--no-defaults "--datadir=${work:?}/mariadb" "--user=$(id -un)" --skip-name-resolve)
  read -r port < <(free_ports 1)
  # shellcheck disable=SC2034 # The caller reads it.
  mariadb="Server=127.0.0.1;Port=$port;User=root;SslMode=Disabled"
  mariadb-install-db "${common[@]}" --auth-root-authentication-method=normal --skip-test-db >/dev/null 2>&1 || return
  launch mariadb mariadbd "${common[@]}" "--port=$port" --bind-address=127.0.0.1 "--socket=$work/mariadb.sock"
  await mariadb mariadb-admin --no-defaults "--socket=$work/mariadb.sock" --user=root ping
}
