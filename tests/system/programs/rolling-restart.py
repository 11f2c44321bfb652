"""Prints a promtool test in which no alert may fire during an ordinary rolling restart.

    rolling-restart.py ALERTS_FILE

Five brokers restart one after the other. Each is put in maintenance mode, is down for 90 s, and then catches up for a
minute. The scene is played with static targets, and with pods that return at new addresses. It has a series for every
metric that the rules read, so a rule on a new metric needs a line in `metrics`.
"""

import json
import re
import sys

STEP, END = 30, 3600
NODES = range(1, 6)
DOWN, CATCH_UP, TURN = 90, 60, 210


def stop_of(node):
    return 900 + (node - 1) * TURN


def is_down(node, now, extra=0):
    return 0 <= now - stop_of(node) < DOWN + extra


def metrics(node, now):
    """Returns a running broker's samples, by selector."""
    started = stop_of(node) + DOWN if now > stop_of(node) else -86400
    uptime = now - started
    restarts = sum(started < stop_of(each) <= now for each in NODES)
    is_degraded = any(is_down(each, now, CATCH_UP) for each in NODES)
    leader = 2 if stop_of(1) <= now < stop_of(2) else 1
    is_leader = node == leader
    is_electing = now in (stop_of(1), stop_of(2))
    samples = {
        "raftlog_build_info{}": 1,
        f'raftlog_broker_info{{cluster_id="x",node_id="{node}"}}': 1,
        "process_start_time_seconds{}": started,
        "raftlog_uptime_seconds{}": uptime,
        "raftlog_cluster_brokers{}": len(NODES),
        "raftlog_cluster_active_controller{}": int(is_leader and not is_electing),
        "raftlog_cluster_controller_id{}": -1 if is_electing or uptime == 0 else leader,
        "raftlog_cluster_fenced_brokers{}": sum(is_down(each, now) for each in NODES),
        "raftlog_cluster_maintenance_mode{}": int(is_down(node, now + STEP, CATCH_UP + STEP)),
        "raftlog_partitions_leaderless{}": int(is_electing or uptime == 0),
        "raftlog_partitions_leader_unknown{}": 50 * (uptime == 0),
        'raftlog_metrics_omitted{kind="groups"}': 0,
        'raftlog_metrics_sample_failed{sample="groups"}': int(uptime < CATCH_UP),
        "raftlog_partitions_under_min_isr{}": int(is_electing),
        "raftlog_partitions_under_replicated{}": 10 * is_degraded,
        'raftlog_raft_groups{role="follower"}': 50,
        "raftlog_raft_leader_changes_total{}": 50 + 20 * restarts,
        "raftlog_disk_slow{}": int(uptime < CATCH_UP),
        "raftlog_disk_filling{}": 0,
        'raftlog_storage_fsync_duration_seconds_bucket{le="0.25"}': max(0, uptime - CATCH_UP),
        'raftlog_storage_fsync_duration_seconds_bucket{le="1"}': uptime,
        'raftlog_storage_fsync_duration_seconds_bucket{le="+Inf"}': uptime,
        "process_open_fds{}": 10,
        "process_max_fds{}": 100,
        "raftlog_clock_difference_seconds{}": 1,
        "raftlog_certificate_expiry_timestamp_seconds{}": 90 * 86400,
        "raftlog_transaction_oldest_age_seconds{}": 60 * is_degraded,
        'raftlog_partition_high_watermark_offset{topic="t",partition="0"}': now + 100,
        'raftlog_partition_last_stable_offset{topic="t",partition="0"}': now - now % 120,
        "raftlog_tiering_failing_partitions{}": int(uptime < CATCH_UP),
        "raftlog_tiering_upload_interval_seconds{}": 300,
        "raftlog_tiering_upload_lag_seconds{}": 300 + DOWN * is_degraded,
        'raftlog_mirror_partitions{source="k",topic="t",state="copying"}': 1,
        'raftlog_mirror_lag_seconds{source="k",topic="t"}': DOWN * is_degraded,
        'raftlog_mirror_errors{source="k",code="unreachable"}': int(uptime < CATCH_UP),
        "raftlog_cluster_balancer_blocked{}": 0,
        "raftlog_disk_full{}": 0,
        "raftlog_disk_failed{}": 0,
        "raftlog_partitions_failed{}": 0,
        "raftlog_partitions_damaged{}": 0,
    }
    if is_leader:
        samples |= {
            "raftlog_cluster_offline_partitions{}": int(is_electing),
            'raftlog_cluster_problems{problem="leaderless",severity="error"}': int(is_electing),
            'raftlog_cluster_problems{problem="voterBehind",severity="warning"}': int(is_degraded),
            'raftlog_mirror_checkpoint_age_seconds{source="k"}': "Inf" if is_electing else 5 + DOWN * is_degraded,
            'raftlog_group_lag_max{group="g"}': 20000 * is_degraded,
            'raftlog_group_lag_max_bound{group="h",bound="min"}': 20000 * is_degraded,
            'raftlog_group_retention_used_ratio{group="g"}': 0.1,
            'raftlog_share_dead_letters_waiting{group="q"}': 0,
            'raftlog_share_backlog{group="q"}': 20000 * is_degraded,
            'raftlog_share_oldest_age_seconds{group="q"}': DOWN * is_degraded,
            'raftlog_share_dead_letters_pending{group="q"}': int(is_degraded),
            'raftlog_share_records_total{group="q",event="accepted"}': uptime,
            'raftlog_share_records_total{group="q",event="discarded"}': 0,
        }
    return samples


def scene(has_pods):
    series = {}
    for now in range(0, END + 1, STEP):
        for node in NODES:
            address = f"{node}-{int(has_pods and now > stop_of(node))}"
            if is_down(node, now):
                samples = {} if has_pods else {"up{}": 0}
            else:
                samples = {"up{}": 1} | metrics(node, now)
            for selector, value in samples.items():
                labelled = selector.replace("{", f'{{job="brokers",instance="{address}",').replace(",}", "}")
                series.setdefault(labelled, {})[now] = value

    def values(samples):
        return " ".join(str(samples.get(now, "stale" if now - STEP in samples else "_")) for now in range(0, END + 1, STEP))

    return {
        "name": "pods" if has_pods else "static targets",
        "interval": f"{STEP}s",
        "input_series": [{"series": selector, "values": values(samples)} for selector, samples in series.items()],
        "promql_expr_test": [
            {"expr": f'count_over_time(ALERTS{{alertstate="firing"}}[{END}s])', "eval_time": f"{END}s", "exp_samples": []},
            {
                "expr": f'group(count_over_time(ALERTS{{alertstate="pending"}}[{END}s]))',
                "eval_time": f"{END}s",
                "exp_samples": [{"labels": "{}", "value": 1}],
            },
        ],
    }


with open(sys.argv[1], encoding="utf-8") as rules:
    read = set(re.findall(r"\b(?:raftlog|process)_[a-z_]+", re.sub(r"description: .*", "", rules.read())))
if lacking := read - {selector.split("{")[0] for selector in metrics(1, 0)}:
    sys.exit(f"The scene lacks {', '.join(sorted(lacking))}.")
json.dump({"rule_files": [sys.argv[1]], "evaluation_interval": f"{STEP}s", "tests": [scene(False), scene(True)]}, sys.stdout)
