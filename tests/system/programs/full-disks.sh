#!/usr/bin/env bash
# Fills one, two and three of three small file systems, with acks=1 and with acks=all. Each remedy of the runbook's
# "A disk is full" must restore writes without a restart, and no record that was acknowledged with acks=all may be lost.
#   tests/system/programs/full-disks.sh BROKER CLI
set -u
broker=$(realpath "${1:?usage: full-disks.sh BROKER CLI}") cli=$(realpath "${2:?name the CLI: raftlog}")
if [ -z "${RAFTLOG_OWN_MOUNTS:-}" ] && unshare --mount true 2>/dev/null; then
  RAFTLOG_OWN_MOUNTS=1 exec unshare --mount --propagation private bash "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"
[ -n "${RAFTLOG_OWN_MOUNTS:-}" ] || skip_suite "needs root, to mount file systems"
needs kcat
trap 'umount --lazy "$work"/data-? 2>/dev/null; clean_up' EXIT
small=64m large=512m

raftlog() { timeout 90 "$cli" "$@" --yes --timeout 60s -b "$bootstrap" --admin-url "http://127.0.0.1:${admin_ports[1]}"; }

# runbook VERB: runs the command of the page that starts with VERB.
runbook() { eval "$(grep -m 1 "^raftlog $1" "$repository/docs/operating/runbook.md" || echo false)"; }

# resize SIZE: sets the size of the volumes that are to fill up.
resize() { for id in $(seq "$full"); do mount -o "remount,size=$1" "$work/data-$id" || return; done; }

# write TOPIC MEGABYTES [KCAT_OPTION...]: writes random records of 50 kB.
write() {
  head -c "$(($2 * 750))kB" /dev/urandom | base64 -w 50000 | timeout 60 kcat -b "$bootstrap" -P -t "$1" -X message.timeout.ms=3000 "${@:3}"
}

# Writes the numbers 1, 2, ... with acks=all, and lists the acknowledged numbers.
count_up() {
  for ((n = 1; ; n++)); do
    echo "$n" | kcat -b "$bootstrap" -P -t orders -X acks=all -X message.timeout.ms=2000 && echo "$n" >>"$work/acknowledged"
    sleep 0.2
  done
}
nothing_is_lost() {
  crash counter
  raftlog consume orders --until end >"$work/consumed" && [ -s "$work/acknowledged" ] && ! grep -vxFf "$work/consumed" "$work/acknowledged"
}

# start_cluster [OPTION...]
start_cluster() {
  for id in 1 2 3; do mkdir -p "$work/data-$id" && mount -t tmpfs -o size=$large tmpfs "$work/data-$id" || return; done
  : >"$work/acknowledged"
  resize $small && plan_cluster "$@" && start_nodes 1 2 3 && raftlog topic create orders -p 3 -r 3 && launch counter count_up
}
stop_cluster() { crash broker-{1,2,3} && umount --lazy "$work"/data-?; }

is_full() { curl -sf --noproxy '*' "127.0.0.1:${admin_ports[$1]}/metrics" | grep -q '^raftlog_disk_full.* 1$'; }

# With three small disks, the partitions stop as soon as any two are full.
are_full() { [ "$(for id in $(seq "$full"); do is_full "$id" && echo; done | wc -l)" -ge $((full < 3 ? full : 2)) ]; }
write_until_full() { write logs 16 -X "acks=$acks"; are_full; }
fill() { raftlog topic create logs -p 2 -r 3 -c segment.bytes=2MiB && within 120 write_until_full && { write logs 16 -X "acks=$acks" || true; }; }

has_recovered() {
  for id in 1 2 3; do within 30 eval "! is_full $id" || return; done
  runbook "cluster health" && for partition in 0 1 2; do echo 0 | raftlog produce orders -p "$partition" || return; done
}
enlarge() { resize $large; }
# uses_less MEGABYTES ID
uses_less() { [ "$(du -sm "$work/data-$2" | cut -f 1)" -lt "$1" ]; }

# remedy NAME COMMAND...
remedy() {
  local case="$full full, acks=$acks: $1"
  require "$case: the disks fill up" fill
  require "$case" "${@:2}"
  check "$case restores writes" has_recovered
  raftlog topic delete logs >/dev/null 2>&1
  require "$case: the deletion frees the space" soon uses_less 16 1
  require "$case: the volumes shrink" soon resize $small
}

# Broker 3 copies a topic that fitted when the plan was checked. The copies pause when the two small disks are low.
start_copies() {
  raftlog topic create bulk -p 1 -r 1 && raftlog partition reassign bulk-0 --to 3 && write bulk 80 -X message.timeout.ms=30000 &&
    enlarge && raftlog cluster reassignments throttle 1KiB && soon raftlog cluster rebalance --topic bulk --replicas 3 --dry-run &&
    launch copies raftlog cluster rebalance --topic bulk --replicas 3 && soon expect bulk raftlog cluster reassignments list &&
    resize $small && raftlog cluster reassignments throttle default && soon eval '! uses_less 48 1 && ! uses_less 48 2'
}

for full in 1 2 3; do
  for acks in 1 all; do
    require "the brokers start" start_cluster
    remedy "a trim" runbook "topic trim"
    remedy "a shorter retention" runbook "topic config set"
    remedy "a deletion" runbook "topic delete"
    remedy "a larger volume" enlarge
    if [ "$full" = 2 ]; then
      require "a reassignment starts" start_copies
      remedy "cancelling a reassignment" runbook "cluster reassignments cancel"
    fi
    check "$full full, acks=$acks: no acknowledged record is lost" nothing_is_lost
    require "the brokers stop" stop_cluster
  done
done

full=1 acks=all
mkdir "$work/bucket"
require "the brokers start with tiered storage" start_cluster --set tiering.url="file://$work/bucket"
remedy "a shorter local retention" runbook "topic config set logs local"
finish
