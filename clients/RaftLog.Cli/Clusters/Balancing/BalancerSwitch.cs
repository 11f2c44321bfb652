using System.Globalization;
using RaftLog.Configs;

namespace RaftLog.Cli.Clusters.Balancing;

/// <summary><c>raftlog cluster balancer enable</c> and <c>disable</c></summary>
internal sealed class BalancerSwitch : Verb
{
    private readonly bool _enables;

    private readonly Option<TimeSpan?> _downTimeout = Values.Duration(
        "--broker-down-timeout",
        "How long a broker must be down before its replicas are recreated; initially 15m."
    );

    private readonly Option<int?> _reassignmentsMax = Values.Number(
        "--reassignments-max",
        "The maximum number of partitions copied at a time; initially 8.",
        2,
        1000
    );

    public BalancerSwitch(bool enables)
        : base(
            enables ? "enable" : "disable",
            enables
                ? "Balance replicas continuously, and recreate the replicas of lost brokers."
                : "Stop the balancer. Reassignments that have started still complete.",
            enables ? "raftlog cluster balancer enable --broker-down-timeout 30m" : "raftlog cluster balancer disable"
        )
    {
        _enables = enables;
        if (!enables)
            return;
        Add(_downTimeout);
        Add(_reassignmentsMax);
    }

    internal override async Task RunAsync(Invocation run)
    {
        Dictionary<string, string?> configs = new()
        {
            [OperationsConfigs.BalancerEnable] = _enables ? "true" : "false",
        };
        if (_enables && run.Get(_downTimeout) is { } timeout)
            configs[OperationsConfigs.BalancerDownTimeoutMs] =
                timeout >= TimeSpan.FromSeconds(1)
                    ? ((long)timeout.TotalMilliseconds).ToString(CultureInfo.InvariantCulture)
                    : throw run.UsageError("--broker-down-timeout must be at least 1s.");
        if (_enables && run.Get(_reassignmentsMax) is { } limit)
            configs[OperationsConfigs.BalancerMaxReassignments] = limit.ToString(CultureInfo.InvariantCulture);

        var admin = await run.ConnectAdminAsync();
        var snapshot = await ClusterStateSnapshot.TakeAsync(admin, run.Token);
        snapshot.RequireStatus();
        snapshot.RequireController();
        await run.ApplyAsync(
            "BalancerChange",
            new PlannedChange(
                $"{Name} the balancer",
                run.WithConnectionFlags(
                    _enables
                        ? "The balancer is enabled. To follow it: raftlog cluster balancer status"
                        : "The balancer is disabled."
                ),
                new Row { { "enabled", _enables } },
                () => admin.AlterBrokerConfigAsync(null, configs, run.Token)
            )
        );
    }
}
