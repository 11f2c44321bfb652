# Sourced after lib.sh by the scripts that need a PostgreSQL server of their own.
# shellcheck shell=bash
for folder in /usr/lib/postgresql/*/bin; do PATH=$folder:$PATH; done
needs initdb postgres psql setpriv

# PostgreSQL does not run as root.
as_postgres=()
[ "$UID" != 0 ] || as_postgres=(setpriv --reuid nobody --regid nogroup --clear-groups)

# start_postgres [SETTING...]: starts a new server as the process "postgres". Sets $postgres, an Npgsql connection string.
start_postgres() {
  read -r PGPORT < <(free_ports 1)
  export PGPORT PGHOST=127.0.0.1 PGUSER=postgres
  postgres="Host=$PGHOST;Port=$PGPORT;Username=$PGUSER"
  mkdir "${work:?}/postgres" && { [ "$UID" != 0 ] || { chmod o+x "$work" && chown nobody "$work/postgres"; }; } &&
    env -C / "${as_postgres[@]}" initdb --no-sync -A trust -U "$PGUSER" "$work/postgres" >/dev/null &&
    printf '%s\n' "unix_socket_directories=''" "listen_addresses='$PGHOST'" "$@" >>"$work/postgres/postgresql.conf" && restart_postgres
}

restart_postgres() {
  launch postgres env -C / "${as_postgres[@]}" postgres -D "$work/postgres"
  await postgres pg_isready -q
}

# signal_postgres SIGNAL: signals the server and all its processes, each of which has its own process group.
signal_postgres() {
  local children
  kill -STOP "${pids[postgres]:?}"
  read -r -a children <"/proc/${pids[postgres]}/task/${pids[postgres]}/children"
  kill "-$1" "${children[@]}" "${pids[postgres]}" 2>/dev/null || true
}
