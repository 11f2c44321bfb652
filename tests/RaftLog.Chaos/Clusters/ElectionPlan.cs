using System.Globalization;

namespace RaftLog.Chaos.Clusters;

/// <summary>Where the clients of an election suite find their topic.</summary>
/// <param name="Bootstrap">All brokers.</param>
/// <param name="Topic">A topic that exists.</param>
/// <param name="Partitions">How many it has.</param>
/// <param name="RecordsPerSecond">What all producers together offer.</param>
/// <param name="LogFile">Where a client library may log.</param>
internal sealed record ElectionClients(
    string Bootstrap,
    string Topic,
    int Partitions,
    int RecordsPerSecond,
    string LogFile
);

/// <summary>How leaders change in <see cref="ElectionsSuite"/>.</summary>
/// <param name="Changes">
/// Partitions that change hands: most by request, while requests are under way, some by kill -9, some by freezing the
/// leader.
/// </param>
/// <param name="Kills">Leaders that die by kill -9; those beyond the changes die one after another.</param>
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

    /// <summary>RaftLog.Client's producers and a consumer group of it.</summary>
    internal static ElectionPlan OfKills(int kills) =>
        new(0, kills, static c => new ManagedClientLoad(c.Bootstrap, c.Topic, c.Partitions, c.RecordsPerSecond));

    public override string ToString() =>
        Kills > 0
            ? string.Create(CultureInfo.InvariantCulture, $"{Kills} kills of leaders")
            : string.Create(CultureInfo.InvariantCulture, $"{Changes} changes of leadership");
}
