namespace RaftLog.Chaos.Clusters;

/// <summary>The number of faults of each kind in a run of the cluster suite.</summary>
internal sealed record FaultCounts
{
    internal int Kills { get; init; }

    internal int Pauses { get; init; }

    internal int Partitions { get; init; }

    internal int Moves { get; init; }

    /// <summary>Rounds in which all partitions are reassigned while a broker is down.</summary>
    internal int Reassignments { get; init; }

    /// <summary>Backups and restores of all brokers.</summary>
    internal int Restores { get; init; }

    internal int WholeKills { get; init; }

    internal int PowerCuts { get; init; }

    /// <summary>The total number of faults, excluding the rolling restart in every run.</summary>
    internal int Total => Kills + Pauses + Partitions + Moves + Reassignments + Restores + WholeKills + PowerCuts;

    /// <summary>The run of <c>.ci/run full</c>.</summary>
    internal static FaultCounts Short { get; } =
        new()
        {
            Kills = 10,
            Pauses = 3,
            Partitions = 5,
            Moves = 2,
            Reassignments = 3,
            Restores = 3,
            WholeKills = 2,
            PowerCuts = 2,
        };

    /// <summary>The long run of docs/internals/testing/chaos.md; takes about 45 minutes.</summary>
    internal static FaultCounts Long { get; } =
        new()
        {
            Kills = 200,
            Pauses = 80,
            Partitions = 80,
            Moves = 20,
            Reassignments = 18,
            Restores = 12,
            WholeKills = 30,
            PowerCuts = 30,
        };

    /// <summary>The run of <c>.ci/run release</c> with one or two replicas.</summary>
    internal static FaultCounts Brief { get; } =
        new()
        {
            Kills = 3,
            Pauses = 1,
            Partitions = 2,
            Moves = 1,
            WholeKills = 1,
            PowerCuts = 1,
        };

    /// <summary>Only pauses and network partitions, to test clients against stale leaders.</summary>
    internal static FaultCounts Zombies { get; } = new() { Pauses = 12, Partitions = 18 };

    /// <summary>Only full-cluster kills and power cuts, to test recovery time and durability.</summary>
    internal static FaultCounts Ends { get; } = new() { WholeKills = 40, PowerCuts = 10 };

    /// <summary>Reassignments while a broker is down and restores only, each variant twice.</summary>
    internal static FaultCounts Restoring { get; } = new() { Reassignments = 6, Restores = 6 };

    /// <summary>The faults for a standalone broker, where every failure is a full outage.</summary>
    internal static FaultCounts Alone { get; } =
        new()
        {
            Kills = 3,
            WholeKills = 1,
            PowerCuts = 3,
        };

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Kills} kills, {Pauses} pauses, {Partitions} partitions, {Moves} moves, {Reassignments} reassignments with a broker down, {Restores} restores, "
        + $"{WholeKills} kills of all, {PowerCuts} power cuts";

    internal static FaultCounts Named(string name) =>
        name switch
        {
            "short" => Short,
            "long" => Long,
            "brief" => Brief,
            "zombies" => Zombies,
            "ends" => Ends,
            "restores" => Restoring,
            "alone" => Alone,
            _ => throw new ArgumentException($"Unknown plan '{name}'.", nameof(name)),
        };
}
