using System.Globalization;

namespace RaftLog.Chaos.Clusters;

/// <summary>The client settings for an election suite.</summary>
/// <param name="Bootstrap">The bootstrap addresses of all brokers.</param>
/// <param name="Topic">A topic that exists.</param>
/// <param name="Partitions">The topic's partition count.</param>
/// <param name="RecordsPerSecond">The combined target rate of all producers.</param>
/// <param name="LogFile">The client library's log file.</param>
internal sealed record ElectionClients(
    string Bootstrap,
    string Topic,
    int Partitions,
    int RecordsPerSecond,
    string LogFile
);

/// <summary>The leader changes to inject in <see cref="ElectionsSuite"/>.</summary>
/// <param name="Changes">
/// The number of leader changes. Most are requested under load; some are caused by killing or pausing the leader.
/// </param>
/// <param name="Kills">
/// The number of leaders to kill with SIGKILL. Kills that remain after the changes run consecutively.
/// </param>
/// <param name="Load">Starts the clients.</param>
internal sealed record ElectionPlan(int Changes, int Kills, Func<ElectionClients, IElectionLoad> Load)
{
    private const int Producers = 5;

    /// <summary>librdkafka's idempotent producers, each with five requests in flight to every broker.</summary>
    internal static ElectionPlan OfChanges(int changes) =>
        new(changes, 0, static c => new ClusterLoad(
            c.Bootstrap,
            c.Topic,
            c.Partitions,
            Producers,
            c.RecordsPerSecond,
            c.LogFile
        ));

    /// <summary>Uses RaftLog.Client producers and a RaftLog.Client consumer group.</summary>
    internal static ElectionPlan OfKills(int kills) =>
        new(0, kills, static c => new ManagedClientLoad(c.Bootstrap, c.Topic, c.Partitions, c.RecordsPerSecond));

    public override string ToString() =>
        Kills > 0
            ? string.Create(CultureInfo.InvariantCulture, $"{Kills} kills of leaders")
            : string.Create(CultureInfo.InvariantCulture, $"{Changes} changes of leadership");
}
